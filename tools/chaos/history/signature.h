// Lists the operations that each kind of key (model) allows, and the JSON fields of each operation in a history file.
#pragma once

#include "tools/chaos/history/history.h"

namespace henge::chaos {

// Describes one operation of a model. `value`, `values`, `number` and `duration` each name the JSON field that stores
// the member of Operation with the same name. They are null if the operation doesn't use that member.
struct Signature {
  Model model;
  Verb verb;
  const char* jepsen;  // The operation's name (:f) for Jepsen's checkers.
  const char* value = nullptr;
  const char* values = nullptr;
  const char* number = nullptr;
  const char* duration = nullptr;
};

inline constexpr Signature kSignatures[] = {
    {Model::kValues, Verb::kGet, "read", nullptr, "values"},
    {Model::kValues, Verb::kPut, "write", "value", "replaces", nullptr, "ttl"},
    {Model::kValues, Verb::kDelete, "delete", nullptr, "replaces"},
    {Model::kValues, Verb::kTouch, "touch"},
    {Model::kCounter, Verb::kGet, "read", nullptr, nullptr, "number"},
    {Model::kCounter, Verb::kAdd, "add", nullptr, nullptr, "number"},
    {Model::kSet, Verb::kGet, "read", nullptr, "values"},
    {Model::kSet, Verb::kAdd, "add", "value"},
    {Model::kSet, Verb::kRemove, "remove", "value"},
    {Model::kQueue, Verb::kGet, "read", nullptr, "values"},
    {Model::kQueue, Verb::kPush, "enqueue", "value"},
    {Model::kQueue, Verb::kPop, "dequeue", nullptr, "values"},
    {Model::kRegister, Verb::kGet, "read", nullptr, "values"},
    {Model::kRegister, Verb::kPut, "write", "value"},
    {Model::kRegister, Verb::kDelete, "write"},
    {Model::kRegister, Verb::kCas, "cas", "value", "replaces"},
    {Model::kLock, Verb::kAcquire, "acquire", nullptr, nullptr, "token", "held"},
    {Model::kWatch, Verb::kGet, "read", nullptr, "values"},
    {Model::kWatch, Verb::kPut, "write", "value"},
    {Model::kWatch, Verb::kDelete, "write"},
    {Model::kWatch, Verb::kSee, "see", nullptr, "values"},
    {Model::kCache, Verb::kGet, "read", nullptr, "values"},
    {Model::kCache, Verb::kPut, "write", "value"},
    {Model::kCache, Verb::kDelete, "delete"},
    {Model::kBank, Verb::kGet, "read", nullptr, "values"},
    {Model::kBank, Verb::kTransfer, "transfer", nullptr, "accounts", "number"},
    {Model::kSession, Verb::kGet, "read", nullptr, "values"},
    {Model::kSession, Verb::kPut, "write", "value", nullptr, nullptr, "ttl"},
    {Model::kSession, Verb::kTouch, "touch", nullptr, nullptr, nullptr, "ttl"},
    {Model::kShop, Verb::kGet, "read", nullptr, "values"},
    {Model::kShop, Verb::kPut, "write", "value", "replaces", "number"},
    {Model::kShop, Verb::kDelete, "delete", nullptr, "replaces", "number"},
};

// Returns the signature for the operation's model and verb, or null if the model has no such verb.
inline const Signature* SignatureOf(const Operation& operation) {
  for (const Signature& signature : kSignatures) {
    if (signature.model == operation.model && signature.verb == operation.verb) return &signature;
  }
  return nullptr;
}

}  // namespace henge::chaos
