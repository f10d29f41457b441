package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.roles.balancer.ExportedTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The section for a table of another module. Its values may be secrets, so the difference has only their names. */
final class TableSection implements Section {
    private final ExportedTable table;

    TableSection(ExportedTable table) {
        this.table = table;
    }

    @Override
    public String name() {
        return table.name();
    }

    @Override
    public String withoutEntries() {
        return table.export(false).isArray() ? "[]" : "{}";
    }

    @Override
    public void export(boolean withSecrets, ExportFile file, List<String> notes) {
        file.add(name(), table.description(), table.export(withSecrets));
    }

    @Override
    public void propose(ConfigNode written, Proposal proposal, ProblemList problems) {
        Map<String, JsonNode> present = table.entries();
        List<String> risks = new ArrayList<>();
        Map<String, JsonNode> wanted = table.read(written, problems, risks);
        risks.forEach(proposal::addRisk);
        Set<String> names = new TreeSet<>(present.keySet());
        names.addAll(wanted.keySet());
        Map<String, Optional<JsonNode>> former = new TreeMap<>();
        Map<String, Optional<JsonNode>> next = new TreeMap<>();
        for (String entry : names) {
            Optional<JsonNode> before = Optional.ofNullable(present.get(entry));
            Optional<JsonNode> after = Optional.ofNullable(wanted.get(entry));
            if (!before.equals(after)) {
                former.put(entry, before);
                next.put(entry, after);
                proposal.addChange(name() + "/" + entry, before, after, List.of());
            }
        }
        if (!next.isEmpty()) {
            proposal.tables.add(new Proposal.TableEdit(
                    name(),
                    List.copyOf(next.keySet()),
                    author -> table.write(next, author),
                    author -> table.write(former, author)));
        }
    }
}
