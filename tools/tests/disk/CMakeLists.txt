# The job ext4 of ./dev night.  It needs root, so CTest does not run it.
add_executable(ext4_comparison ext4_comparison.cc ext4_image.cc ext4_image.h steps.cc steps.h)
target_link_libraries(ext4_comparison PRIVATE holdfast::sim_disk holdfast::tool_common fmt::fmt holdfast_warnings)
holdfast_compile_together(ext4_comparison)
set_target_properties(ext4_comparison PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
