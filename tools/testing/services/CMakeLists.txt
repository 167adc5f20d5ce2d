# A user's service, a plain class, in the simulator and in the model checker (docs/test/services.md).
holdfast_layer(testing_services
  HEADERS checked_service.h client_session.h damaged_commands.h programs.h saved_values.h service_operator.h service_run.h
    simulated_service.h simulation.h
  SOURCES checked_service.cc client_session.cc damaged_commands.cc explored_service.cc saved_values.cc
    NEXT_UNIT programs.cc service_operator.cc service_run.cc simulated_service.cc
  DEPS testing_machines service
  LIBS fmt::fmt)
