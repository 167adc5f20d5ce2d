#pragma once

// Small questions to a kernel.  linux_questions.cc asks them of Linux, and of its model.

#include <cerrno>
#include <cstring>
#include <string>

#include <sys/syscall.h>
#include <unistd.h>

// Notes the value of an expression, or the errno if the value is -1.
#define HOLDFAST_ASK(...) holdfast::questions::note(#__VA_ARGS__, static_cast<long>(__VA_ARGS__))

namespace holdfast::questions {

void note(const char* question, long answer);

// Makes a system call as it is, without the C library's choice among similar calls.
template <typename... Arguments>
long call(long number, Arguments... arguments) {
  return ::syscall(number, (long)arguments..., 0L, 0L, 0L, 0L, 0L, 0L);
}

// Returns 1 for any error, for the calls that one Linux has and another refuses.
inline long fails(long result) {
  return result == -1 ? 1 : 0;
}

// Returns a descriptor of a new file with this text.
int file_with(const char* name, const char* text = "");

void ask_about_files();
void ask_about_sockets();
void ask_about_local_channels();
void ask_about_runtimes();
void ask_about_processes();
void ask_about_forks();

// This program, started again with these two arguments.
int act_as_child(const std::string& deed, int number);

}  // namespace holdfast::questions
