holdfast_layer(fiber
  HEADERS context.h coroutine.h engine.h event.h fiber.h gather.h manual_clock.h sanitizer.h scheduler.h scope.h stack_pool.h
    stack_note.h state_watch.h timer_queue.h
  SOURCES engine.cc scope.cc stack_pool.cc state_watch.cc
  DEPS env
  LIBS Boost::context)

holdfast_rest_is_for_developers()

holdfast_test(fiber_test PROGRAM base_tests
  SOURCES event_test.cc gather_test.cc schedule_model_test.cc scheduler_test.cc scope_test.cc stack_pool_test.cc state_watch_test.cc
    tick_for_test.h timer_queue_test.cc
  DEPS fiber
  LIBS rapidcheck rapidcheck_gtest)

holdfast_benchmark(fiber_bench.cc)
