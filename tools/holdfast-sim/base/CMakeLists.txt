# One run and its record, for every command: how it is chosen, played in a worker, told and named.
holdfast_layer(sim_base PARSED tool
  HEADERS
    plan_file_writer.h choice.h event_text.h failure.h fresh.h input.h load.h play.h pool.h print.h record.h state.h
    answer_log.h judges_off.h progress.h service_text.h text.h timeline_text.h trace.h trail.h
  SOURCES
    plan_file_writer.cc choice.cc failure.cc fresh.cc input.cc load.cc play.cc pool.cc print.cc
    answer_log.cc judges_off.cc record.cc service_text.cc text.cc timeline_text.cc trace.cc trail.cc
    # Include the headers of the core.
    NEXT_UNIT event_text.cc state.cc
  DEPS tool_common scenarios codec
  LIBS fmt::fmt nlohmann_json::nlohmann_json)

holdfast_rest_is_for_developers()

holdfast_test(sim_base_test PROGRAM simulator_tests
  SOURCES event_text_test.cc play_test.cc pool_test.cc print_test.cc record_test.cc service_text_test.cc
  DEPS sim_base)
