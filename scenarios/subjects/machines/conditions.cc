#include "scenarios/subjects/machines/conditions.h"

#include <exception>

#include <fmt/format.h>

#include "protocol/fiber/fiber.h"

#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {

std::optional<std::string> thrown_by(const std::function<void()>& code) {
  try {
    code();
    return std::nullopt;
  } catch (const Cancelled&) {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {  // lint: allow(catch-all) Cancelled is passed on above
    return "something other than a std::exception";
  }
}

std::string exception_in(Site site, const std::function<void()>& condition) {
  const std::optional<std::string> thrown = thrown_by(condition);
  if (!thrown) return "";
  return fmt::format(
      "the test's condition at {}:{} throws {}", site.file, site.line, in_quotes(*thrown, 200));
}

std::string evaluate(const Invariant& condition, const std::vector<Instance>& instances) {
  std::string wrong;
  const std::string thrown =
      exception_in(condition.site, [&] { wrong = condition.find(instances); });
  return thrown.empty() ? wrong : thrown;
}

std::optional<Objection> evaluate(const Check& check, const History& history) {
  std::optional<Objection> objection;
  const std::string thrown = exception_in(check.site, [&] { objection = check.find(history); });
  return thrown.empty() ? objection : Objection{thrown};
}

}  // namespace holdfast::testing
