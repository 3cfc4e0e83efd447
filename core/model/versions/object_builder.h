// Builds an Object field by field: for the mint, and for tests that need a given history.
//
// All other code gets objects from Decode, Merge and MintVersion. Add() keeps the invariants of object.h. A caller that
// takes the fields by reference has to keep them itself.
#pragma once

#include <vector>

#include "core/model/versions/object.h"

namespace henge {

struct ObjectBuilder {
  static VersionVector& Vv(Object& object) { return object.vv_; }
  static RetriedWrites& Retried(Object& object) { return object.retried_; }
  static std::vector<Sibling>& Siblings(Object& object) { return object.siblings_; }

  // Adds `sibling` where it sorts, unless an equal one is there, and raises the context to cover its dot.
  static void Add(Object& object, Sibling sibling);
  // Joins `vv` into the context, and removes the siblings that it covers: what a put does with its client's context
  // (P2).
  static void Supersede(Object& object, const VersionVector& vv);
  // These two note later attempts of writes, and remove the siblings that earlier attempts have made (P62).
  static void Overrule(Object& object, const RetriedWrites& known);
  static void Overrule(Object& object, const OpId& op_id, AttemptNumber attempt);
};

}  // namespace henge
