// The records of mainstay-arbitrator on disk: one small file for each cluster. For every change, the file is rewritten
// and synced before the answer is sent.
#pragma once

#include <map>
#include <string>

#include "arbitrator/message.hpp"

namespace mainstay::arbitrator {

struct kept_record {
    consensus::arbiter_record record;
    std::string key;  // id of the key that made the record; no other key may use it
    MAINSTAY_FIELDS(record, key)
};

class records {
public:
    // Reads all files of the directory. A damaged file is an error, because its content can't be guessed. The error
    // names the file and the remedy.
    [[nodiscard]] static result<records> open(const std::string& directory);

    [[nodiscard]] const std::map<cluster_id, kept_record>& all() const { return all_; }
    // The record is durable when this returns. After an error its state is unknown, and the program must end.
    [[nodiscard]] result<void> save(const kept_record& item);
    // Writes a file and removes it again. An error does no harm to the records.
    [[nodiscard]] result<void> try_writing() const;

private:
    std::string directory_;
    std::map<cluster_id, kept_record> all_;
};

}  // namespace mainstay::arbitrator
