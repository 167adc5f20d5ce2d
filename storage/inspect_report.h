#pragma once

// Formats an Inspection as text, or as the JSON object of docs/internals/storage.md.

#include <cstdint>
#include <string>

#include "storage/inspect.h"

namespace holdfast::storage {

// Gives the report in pieces, so that a long log need not fit into memory.
class InspectionReport {
 public:
  enum class Form : std::uint8_t { kText, kJson };

  InspectionReport(Form form, Detail detail) : form_(form), detail_(detail) {}

  // Returns the piece for the next record.  Requires: the detail is kRecords.
  std::string add(const Inspection& inspection, const Action& record);

  // Returns the last piece.
  std::string end(const Inspection& inspection) const;

 private:
  Form form_;
  Detail detail_;
  bool has_records_ = false;
};

// These two return the whole report.
std::string to_text(const Inspection& inspection, Detail detail);
std::string to_json(const Inspection& inspection, Detail detail);

}  // namespace holdfast::storage
