# What a seed decides for a world: its settings and its faults, and their text form.
holdfast_layer(sim_plan
  HEADERS faults.h keyed_random.h knobs.h options.h plan.h role.h schedule.h text.h topology.h
  SOURCES draw_options.cc faults.cc options.cc plan.cc schedule.cc text.cc topology.cc
  DEPS env sim_disk
  LIBS tl::expected)
