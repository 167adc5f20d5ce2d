# The scenarios: each draws a plan from a seed.
holdfast_layer(catalog
  HEADERS catalog.h client_stories.h close_calls.h disk_stories.h elector_stories.h listener_stories.h
    member_stories.h mesos_stories.h rare_stories.h recovery_stories.h wipes.h
  SOURCES catalog.cc client_stories.cc close_calls.cc disk_stories.cc elector_stories.cc listener_stories.cc
    member_stories.cc mesos_stories.cc rare_stories.cc recovery_stories.cc wipes.cc
  DEPS run_plan)
