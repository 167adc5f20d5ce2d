# Text that people write or read: durations and sizes, and escaping for terminals.
holdfast_layer(text
  HEADERS terminal_text.h units.h
  SOURCES terminal_text.cc units.cc
  DEPS env
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(units_test PROGRAM encoding_tests SOURCES units_test.cc DEPS text LIBS rapidcheck rapidcheck_gtest)
holdfast_test(terminal_text_test PROGRAM encoding_tests SOURCES terminal_text_test.cc DEPS text LIBS rapidcheck rapidcheck_gtest)
