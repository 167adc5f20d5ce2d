# The command line: a client of a cluster, and what an operator does to the directory of a member.
holdfast_layer(commands PARSED tool
  HEADERS setup/authority.h setup/files.h setup/layout.h setup/names.h
          setup/additions.h setup/cluster_folder.h setup/config_text.h setup/renewal.h setup/restored.h setup/steps.h
          setup/authority_change.h backup_limit.h restore_run.h setup/shell.h setup/table.h
          readers.h revoke.h upgrade.h
          backup.h call.h catchup.h client.h config.h directory.h doctor.h listeners.h load.h load_run.h
          examine/findings.h input/line_reader.h
          many_lines.h members.h input/mistyped.h new_cluster.h new_cluster_check.h output.h page_reader.h read.h rescue.h retention.h roles.h service.h status.h times.h wrapped.h
          program/command_line.h
  SOURCES setup/authority.cc setup/files.cc setup/layout.cc setup/names.cc
          setup/additions.cc setup/cluster_folder.cc setup/config_text.cc setup/renewal.cc setup/restored.cc setup/steps.cc
          backup.cc call.cc catchup.cc client.cc config.cc directory.cc doctor.cc
          examine/cluster.cc input/line_reader.cc
          listeners.cc load.cc load_run.cc many_lines.cc members.cc input/mistyped.cc new_cluster.cc new_cluster_check.cc output.cc
          page_reader.cc read.cc rescue.cc retention.cc roles.cc service.cc status.cc times.cc wrapped.cc program/command_line.cc
          NEXT_UNIT setup/authority_change.cc backup_limit.cc restore_run.cc setup/shell.cc
          examine/folder.cc readers.cc revoke.cc upgrade.cc
          # Includes the headers of the core.
          NEXT_UNIT examine/machine.cc
  DEPS tool_common real_daemon
  LIBS fmt::fmt CLI11::CLI11 nlohmann_json::nlohmann_json)

add_executable(holdfast program/main.cc)
target_link_libraries(holdfast PRIVATE holdfast::commands holdfast_warnings)

holdfast_rest_is_for_developers()

holdfast_test(real_cli_test PROGRAM member_tests UNIT real_cli_test
  SOURCES setup/config_text_test.cc
  DEPS commands)
set_tests_properties(real_cli_test PROPERTIES LABELS real TIMEOUT 120)
