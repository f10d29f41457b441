package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import java.util.List;
import java.util.Map;

/** A top-level key of an export, with the state behind it. An instance serves one request. */
interface Section {
    String name();

    /** Returns how the section is written if it is empty. */
    default String withoutEntries() {
        return "{}";
    }

    /** Adds the section to a file, and a note about each thing that the operator should know. */
    void export(boolean withSecrets, ExportFile file, List<String> notes) throws ConfigException;

    /** Adds the changes that make the state match the section as it is written. Changes nothing. */
    void propose(ConfigNode written, Proposal proposal, ProblemList problems);

    /** Returns the entries of a section that has named entries, and reports one that is a list. */
    default Map<String, ConfigNode.Entry> entriesIn(ConfigNode written, ProblemList problems) {
        if (written instanceof ConfigNode.Mapping mapping) {
            return mapping.entries();
        }
        problems.add(written.origin(), name(), "must have names, each with its settings, and not a list");
        return Map.of();
    }
}
