# One member in a process, by itself: what a program that embeds one links.
holdfast_layer(real_member
  HEADERS data_directory.h event_text.h frame_kind.h hosted_member.h member.h member_ports.h noted_damage.h repair_log.h
          overflow_line.h service_mark.h
  SOURCES data_directory.cc event_text.cc file_look.cc file_look.h first_start.cc first_start.h founders_inquiry.cc
          founders_inquiry.h frame_kind.cc hosted_member.cc member.cc noted_damage.cc repair_log.cc overflow_line.cc service_mark.cc
          stop_signals.h
  DEPS real_disk real_record storage
  LIBS protobuf::libprotobuf-lite)

holdfast_rest_is_for_developers()

holdfast_test(real_member_test PROGRAM member_tests
  SOURCES data_directory_test.cc event_text_test.cc frame_kind_test.cc hosted_member_test.cc
  DEPS real_member)
set_tests_properties(real_member_test PROPERTIES LABELS real TIMEOUT 120)
