// Walks the rows of the keywords. Each row writes its own lines.
#include "model/syntax/print.hpp"

#include "base/limits.hpp"
#include "model/syntax/keyword.hpp"
#include "model/syntax/page.hpp"

namespace mainstay {
namespace {

using parsing::keyword;
using parsing::section;

class printer {
public:
    explicit printer(std::span<const keyword> table, keyword_filter wanted = {})
        : table_(table), wanted_(std::move(wanted)) {}

    template <class Item>
    printer& whole(section of, const Item& item) {
        out_.enter(item);
        write_section(of, 0);
        return *this;
    }
    printer& hiding(bool secrets) {
        hides_secrets_ = secrets;
        return *this;
    }
    std::string text() { return out_.take(); }
    [[nodiscard]] const keyword* newest() const { return newest_; }

private:
    void write(const keyword& row, std::size_t indent) {
        if (row.write == nullptr || (wanted_ && !wanted_(row))) return;
        if (row.written_if != nullptr && !row.written_if(out_)) return;
        if (row.gap) out_.gap();
        out_.indent(indent);
        out_.hide_values(hides_secrets_ && row.may_be_secret);
        auto before = out_.size();
        row.write(out_, row);
        if (out_.size() > before && (newest_ == nullptr || row.level > newest_->level)) newest_ = &row;
    }

    void write_section(section of, std::size_t indent) {
        bool outermost = parsing::parent_of(of) == of;
        for (const auto& row : table_) {
            if (row.of == of && (outermost || !row.opens)) {
                write(row, indent);
            } else if (row.of != of && row.opens && parsing::parent_of(row.of) == of) {
                write_inner(row, indent);
            }
        }
    }

    template <class Item>
    void write_each(const std::vector<Item>& items, const keyword& opener, std::size_t indent) {
        for (const auto& item : items) {
            out_.enter(item);
            if (indent == 0) out_.gap();
            write(opener, indent);
            write_section(opener.of, indent + 2);
        }
    }

    void write_inner(const keyword& opener, std::size_t indent) {
        switch (opener.of) {
            case section::node:
                return write_each(out_.at<cluster_config>().nodes, opener, indent);
            case section::interface:
                return write_each(out_.at<node_config>().interfaces, opener, indent);
            case section::heartbeat:
                return write_each(out_.at<cluster_config>().heartbeats, opener, indent);
            case section::stonith:
                return write_each(out_.at<cluster_config>().stonith, opener, indent);
            case section::arbitrator:
                return write_each(out_.at<cluster_config>().arbitrators, opener, indent);
            case section::event:
                return write_each(out_.at<cluster_config>().event_sources, opener, indent);
            case section::notifier:
                return write_each(out_.at<cluster_config>().notifiers, opener, indent);
            case section::dependency:
                return write_each(out_.at<package_config>().dependencies, opener, indent);
            case section::generic_resource:
                return write_each(out_.at<package_config>().generic_resources, opener, indent);
            case section::filesystem:
                return write_each(out_.at<package_config>().filesystems, opener, indent);
            case section::resource:
                return write_each(out_.at<package_config>().resources, opener, indent);
            case section::service:
                return write_each(out_.at<package_config>().services, opener, indent);
            case section::access:
                return write_each(out_.at<cluster_config>().access, opener, indent);
            case section::package_access:
                return write_each(out_.at<package_config>().access, opener, indent);
            // These are no items: the opener writes all their lines.
            case section::cluster:
            case section::package:
            case section::subnet:
            case section::capacity:
            case section::default_weight:
            case section::weight:
                return write(opener, indent);
        }
    }

    std::span<const keyword> table_;
    keyword_filter wanted_;
    page out_;
    const keyword* newest_ = nullptr;
    bool hides_secrets_ = false;
};

std::string print_all(const configuration& config, bool hide) {
    std::string out;
    if (!config.cluster.name.empty())
        out = printer(parsing::cluster_keywords()).hiding(hide).whole(section::cluster, config.cluster).text();
    for (const auto& package : config.packages) {
        if (!out.empty()) out += '\n';
        out += printer(parsing::package_keywords()).hiding(hide).whole(section::package, package).text();
    }
    return out;
}

}  // namespace

std::string print_cluster(const cluster_config& cluster) {
    return printer(parsing::cluster_keywords()).whole(section::cluster, cluster).text();
}

std::string print_package(const package_config& package, keyword_filter wanted) {
    return printer(parsing::package_keywords(), std::move(wanted)).whole(section::package, package).text();
}

std::string print_without_policies(const package_config& package) {
    if (package.access.empty()) return print_package(package);
    auto bare = package;
    bare.access.clear();
    return print_package(bare);
}

std::string print_configuration(const configuration& config) { return print_all(config, false); }

std::string print_without_secrets(const configuration& config) { return print_all(config, true); }

const keyword* newest_keyword(const configuration& config) {
    const auto* newest = printer(parsing::cluster_keywords()).whole(section::cluster, config.cluster).newest();
    for (const auto& package : config.packages) {
        const auto* own = printer(parsing::package_keywords()).whole(section::package, package).newest();
        if (own->level > newest->level) newest = own;
    }
    return newest;
}

std::string too_large(const std::string& canonical) {
    if (canonical.size() <= limits::file_bytes) return {};
    return "the configuration has " + std::to_string(canonical.size()) +
           " bytes as the cluster writes it down (with defaults, without comments), the limit is " +
           std::to_string(limits::file_bytes);
}

}  // namespace mainstay
