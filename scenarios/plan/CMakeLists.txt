# The plan of one run: settings, faults and operations; plan files; shrinking.
holdfast_layer(run_plan
  HEADERS cluster_options.h older_directories.h operations.h plan_file.h point_counts.h plan_items.h run_plan.h shrink.h subject.h timeline.h transform.h
  SOURCES cluster_options.cc older_directories.cc operations.cc plan_file.cc plan_items.cc run_plan.cc shrink.cc subject.cc timeline.cc transform.cc
  DEPS protocol protocol_client server sim)
