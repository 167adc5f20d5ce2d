# What gdb is told by `replay --break-at`.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
set(script ${CMAKE_CURRENT_SOURCE_DIR}/in_gdb.py)
set(embed ${PROJECT_SOURCE_DIR}/tools/cmake/EmbedText.cmake)
add_custom_command(
  OUTPUT ${generated}/gdb_script.h
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${generated}/gdb_script.h -D NAMESPACE=holdfast::tools
          -D "TEXTS=kGdbScript:${script}" -P ${embed}
  DEPENDS ${script} ${embed}
  VERBATIM
  COMMENT "Embedding the script for gdb")

# What a failure is made of: runs played again, made smaller, told apart.
holdfast_layer(sim_explain PARSED tool
  HEADERS break.h diff.h explain.h export.h plan_runner.h replay.h request_lines.h saved_files.h
    short_report.h shrink.h story.h
  SOURCES
    diff.cc explain.cc export.cc plan_runner.cc replay.cc request_lines.cc short_report.cc shrink.cc
    # Include the headers of the core.
    NEXT_UNIT break.cc saved_files.cc story.cc ${generated}/gdb_script.h
  DEPS sim_picture
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
target_include_directories(holdfast_sim_explain PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(sim_explain_test PROGRAM simulator_tests SOURCES story_test.cc DEPS sim_explain)
