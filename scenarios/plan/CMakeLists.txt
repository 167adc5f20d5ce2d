# The plan of one run: settings, faults and operations.
holdfast_layer(run_plan
  HEADERS cluster_options.h operations.h plan_items.h run_plan.h
  SOURCES cluster_options.cc operations.cc plan_items.cc
  DEPS protocol calls service sim)
