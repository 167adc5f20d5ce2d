# When tests run, and how many at once (docs/internals/testing.md, "When checks run").

# ./dev test gives CTest six slots for each core.  A test with the label `waits` takes one, and every other takes these.
set(HOLDFAST_COMPUTING_SLOTS 4)
