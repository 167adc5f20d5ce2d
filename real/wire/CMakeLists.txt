# What a client needs as well: names, frames, TLS.
holdfast_layer(real_wire
  HEADERS certificates.h descriptor.h framing.h monotonic.h name_lookup.h os_random.h pem.h system_text.h tls.h tls_care.h whole_file.h
  SOURCES
    framing.cc monotonic.cc name_lookup.cc os_random.cc pem.cc system_text.cc
    # Need OpenSSL.
    NEXT_UNIT certificates.cc tls.cc
  DEPS env link
  LIBS Threads::Threads OpenSSL::SSL tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(real_wire_test PROGRAM network_tests
  SOURCES descriptor_test.cc framing_test.cc name_lookup_test.cc test_folder.h
  DEPS real_wire
  LIBS rapidcheck rapidcheck_gtest)
set_tests_properties(real_wire_test PROPERTIES LABELS "real;sanitized" TIMEOUT 120)

holdfast_fuzz(hello_fuzz SOURCE hello_fuzz.cc DEPS real_wire)
