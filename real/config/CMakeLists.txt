# What an operator sets, and in which words a program tells how it went: the configuration, the log, exit codes.
holdfast_layer(real_config
  HEADERS config.h descriptors.h exit_code.h folder.h no_thread.h text_journal.h tunables.h
  SOURCES
    changed_keys.cc changed_keys.h config.cc folder.cc host_name.cc host_name.h tunables.cc
    # Needs fmt.
    NEXT_UNIT no_thread.cc text_journal.cc
    # Need no other library.
    NEXT_UNIT descriptors.cc exit_code.cc
  DEPS protocol real_ports real_client
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
target_link_libraries(holdfast_real_config PRIVATE $<BUILD_INTERFACE:holdfast_toml>)

holdfast_rest_is_for_developers()

holdfast_test(real_config_test PROGRAM member_tests
  SOURCES config_test.cc descriptors_test.cc exit_code_test.cc text_journal_test.cc tunables_test.cc
  DEPS real_config)
target_compile_definitions(member_tests PRIVATE HOLDFAST_MANUAL="${PROJECT_SOURCE_DIR}/docs/reference/configuration.md")
set_tests_properties(real_config_test PROPERTIES LABELS real TIMEOUT 120)

holdfast_fuzz(config_fuzz SOURCE config_fuzz.cc DEPS real_config)
