holdfast_layer(script
  HEADERS command.h commands.h driver.h frame_text.h message_queue.h stage.h trace.h
  SOURCES command.cc commands.cc commands_client.cc commands_machine.cc commands_messages.cc commands_members.cc
          commands_stage.cc
          driver.cc frame_text.cc message_queue.cc stage.cc trace.cc
  DEPS scenarios codec
  LIBS fmt::fmt tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(script_test PROGRAM scenario_tests SOURCES script_test.cc DEPS script)
target_compile_definitions(scenario_tests
  PRIVATE HOLDFAST_GOLDEN_DIRECTORY="${PROJECT_SOURCE_DIR}/scenarios/golden")
