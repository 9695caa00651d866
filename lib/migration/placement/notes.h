// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace scout::migration {

/// How a note bears on its answer, most important first.
enum class NoteKind : std::uint8_t {
    warning,     ///< matters whatever the verdict is
    assumption,  ///< matters only if KubeVirt may accept some node
    background,  ///< does not change the verdict
};

/// The kinds of an answer's notes. A note without an entry, such as one that an aggregator sent,
/// is a warning.
using NoteKinds = std::map<std::string, NoteKind, std::less<>>;

[[nodiscard]] inline NoteKind kind_of_note(const NoteKinds& kinds, std::string_view note) {
    const auto found = kinds.find(note);
    return found == kinds.end() ? NoteKind::warning : found->second;
}

/// Appends a note to an answer that has `notes` and `note_kinds`. An empty text adds nothing.
template <class Answer>
void add_note(Answer& answer, NoteKind kind, std::string text) {
    if (!text.empty()) {
        answer.note_kinds.insert_or_assign(text, kind);
        answer.notes.push_back(std::move(text));
    }
}

}  // namespace scout::migration
