# A user's service, a plain class, in the simulator and in the model checker (docs/test/services.md).
holdfast_layer(testing_services
  HEADERS checked_service.h client_session.h damaged_commands.h end_conditions.h failing_allocation.h metric_rules.h
    programs.h running_code.h saved_values.h service_operator.h service_properties.h service_run.h simulated_service.h
    simulation.h user_object.h
  SOURCES checked_service.cc checked_service_trials.cc client_session.cc damaged_commands.cc end_conditions.cc
    explored_service.cc failing_allocation.cc feed_consumer.cc metric_rules.cc saved_values.cc user_object.cc
    NEXT_UNIT programs.cc service_operator.cc service_properties.cc service_run.cc simulated_service.cc
  DEPS testing_machines server
  LIBS fmt::fmt)

# The subject of the default run.  Users' tests do not link it.
add_library(holdfast_log_with_service OBJECT log_with_service.cc log_with_service.h)
target_link_libraries(holdfast_log_with_service PUBLIC holdfast::testing_services PRIVATE holdfast_warnings)
holdfast_include_parsed(holdfast_log_with_service common)
