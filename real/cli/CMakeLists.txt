# The command line: a client of a cluster, and what an operator does to the directory of a member.
holdfast_layer(commands PARSED tool
  HEADERS setup/additions.h setup/authority.h setup/cluster_folder.h setup/config_text.h setup/files.h setup/layout.h setup/names.h setup/pending.h setup/renewal.h setup/table.h
          machine/install_command.h machine/installation.h machine/machine.h machine/process.h machine/report.h machine/system_files.h
          apply/apply.h apply/authority_change.h apply/commands.h apply/plan.h
          restore/command.h restore/plan.h restore/record.h restore/run.h
          backup_limit.h
          readers.h revoke.h upgrade.h
          backup.h call.h catchup.h changes.h client.h config.h directory.h doctor.h listeners.h load.h load_run.h
          examine/findings.h input/line_reader.h
          entry_json.h many_lines.h members.h input/mistyped.h new_cluster_check.h output.h page_reader.h read.h rescue.h retention.h roles.h service.h status.h times.h wrapped.h
          program/command_line.h
  SOURCES
          backup.cc call.cc catchup.cc changes.cc client.cc config.cc directory.cc doctor.cc
          examine/cluster.cc input/line_reader.cc
          entry_json.cc listeners.cc load.cc load_run.cc many_lines.cc members.cc input/mistyped.cc new_cluster_check.cc output.cc
          page_reader.cc read.cc rescue.cc retention.cc roles.cc service.cc status.cc times.cc wrapped.cc program/command_line.cc
          NEXT_UNIT setup/additions.cc setup/authority.cc setup/cluster_folder.cc setup/config_text.cc setup/files.cc setup/layout.cc setup/names.cc setup/pending.cc setup/renewal.cc
          backup_limit.cc readers.cc revoke.cc upgrade.cc
          NEXT_UNIT apply/apply.cc apply/authority_change.cc apply/commands.cc apply/plan.cc
          NEXT_UNIT machine/install_command.cc machine/installation.cc machine/machine.cc machine/process.cc machine/report.cc machine/system_files.cc
          NEXT_UNIT restore/command.cc restore/plan.cc restore/record.cc restore/run.cc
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
