// The meaning of the log's events, and the remedies of an operator. This is their one explanation.
//
// Each event from kWarning up has a row; scripts/checks/events.py finds those without one. Texts are Markdown on one
// line.
#pragma once

#include <span>
#include <string>

#include "core/runtime/tracer.h"

namespace henge {

struct EventRow {
  const char* name;
  Severity severity;  // the highest that the event may have
  const char* meaning;
  const char* advice;
};

// The most severe events first, and by name among equals.
std::span<const EventRow> EventRows();

std::string EventPage();  // docs/reference/events.md

}  // namespace henge
