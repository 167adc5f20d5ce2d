# The scenarios: each draws a plan from a seed.
holdfast_layer(catalog
  HEADERS durations.h catalog.h client_aims.h client_scenarios.h client_scripts.h close_calls.h damage.h disk_scenarios.h elector_scenarios.h link_scenarios.h listener_scenarios.h
    member_scenarios.h mesos_scenarios.h overrides.h rare_scenarios.h recovery_scenarios.h restore_scenarios.h shares.h swarm.h wipes.h
  SOURCES catalog.cc client_aims.cc client_scenarios.cc client_scripts.cc close_calls.cc damage.cc disk_scenarios.cc elector_scenarios.cc link_scenarios.cc listener_scenarios.cc
    member_scenarios.cc mesos_scenarios.cc rare_scenarios.cc recovery_scenarios.cc restore_scenarios.cc shares.cc swarm.cc wipes.cc
  DEPS run_plan)
