# The page of a run, as readable files; part of the program.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
set(page ${CMAKE_CURRENT_SOURCE_DIR})
set(scripts ${page}/model.js ${page}/state.js ${page}/view.js ${page}/shapes.js ${page}/lanes.js ${page}/overview.js ${page}/panels.js
  ${page}/controls.js ${page}/page.js)
list(JOIN scripts "," script_list)
set(embed ${PROJECT_SOURCE_DIR}/tools/cmake/EmbedText.cmake)
add_custom_command(
  OUTPUT ${generated}/picture_template.h
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${generated}/picture_template.h -D NAMESPACE=holdfast::tools
          -D "TEXTS=kPageHtml:${page}/page.html|kPageCss:${page}/page.css|kPageJs:${script_list}" -P ${embed}
  DEPENDS ${page}/page.html ${page}/page.css ${scripts} ${embed}
  VERBATIM
  COMMENT "Embedding the page of a run")

# A run as something to look at: a page for browsers, and tracks for Perfetto.
holdfast_layer(sim_picture PARSED tool
  HEADERS picture.h recorder.h
  SOURCES
    page.cc perfetto.cc picture.cc ${generated}/picture_template.h
    # Includes the headers of the core.
    NEXT_UNIT recorder.cc
  DEPS sim_base
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
target_include_directories(holdfast_sim_picture PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(sim_picture_test PROGRAM simulator_tests SOURCES picture_test.cc DEPS sim_picture)
