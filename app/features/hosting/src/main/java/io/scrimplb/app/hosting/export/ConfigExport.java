package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.ExportedTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Writes the state of a process as an export, and compares an export with that state. Thread-safe; methods block. */
public final class ConfigExport {
    /** @param notes one line for each thing that the file does not restore */
    public record Exported(String text, List<String> notes) {}

    private final Supplier<List<Section>> sections;
    private final boolean isBackend;

    private ConfigExport(Supplier<List<Section>> sections, boolean isBackend) {
        this.sections = sections;
        this.isBackend = isBackend;
    }

    /** @param directory empty if the process has no {@code apps.d} */
    public static ConfigExport ofBackend(Optional<ApplicationDirectory> directory) {
        return new ConfigExport(() -> filesIn(directory), true);
    }

    public static ConfigExport of(BalancerCore balancer, Optional<ApplicationDirectory> directory) {
        return new ConfigExport(() -> sectionsOf(balancer, directory), false);
    }

    private static List<Section> filesIn(Optional<ApplicationDirectory> directory) {
        return directory.<Section>map(FileSection::new).stream().toList();
    }

    private static List<Section> sectionsOf(BalancerCore balancer, Optional<ApplicationDirectory> directory) {
        List<Section> all = new ArrayList<>(filesIn(directory));
        var documents = balancer.store().current();
        for (String kind : DocumentSchema.KINDS.keySet()) {
            all.add(new DocumentSection(kind, documents, balancer.config().rules(), balancer.localAddresses()));
        }
        balancer.extensions().stream()
                .flatMap(extension -> extension.exportedTables().stream())
                .sorted(Comparator.comparing(ExportedTable::name))
                .forEach(table -> all.add(new TableSection(table)));
        var registry = balancer.control().status().registry();
        all.add(new InheritanceSection(registry.inherited()));
        all.add(new ClosedRouteSection(registry.closedRoutes()));
        return all;
    }

    boolean isBackend() {
        return isBackend;
    }

    /** @throws ConfigException if an application file has an error */
    public Exported export(boolean withSecrets) throws ConfigException {
        var file = new ExportFile();
        List<String> notes = new ArrayList<>();
        for (Section section : sections.get()) {
            section.export(withSecrets, file, notes);
        }
        if (!withSecrets && file.lacksSecrets()) {
            notes.add("secrets are left out, and read " + QuotedText.MASK + ". A rebuilt machine needs them: keep"
                    + " the output of 'scrimp config export --secrets' in a safe place");
        }
        if (isBackend) {
            notes.add("a backend has only its own files. Export on a load balancer too, which has the settings from"
                    + " the console and the passwords for containers");
        }
        String text = file.text();
        if (text.getBytes(StandardCharsets.UTF_8).length > ExportFile.MAX_BYTES) {
            notes.add("'scrimp config apply' takes at most " + ExportFile.MAX_BYTES / 1024
                    + " KiB; apply the sections of this file separately");
        }
        return new Exported(text, notes);
    }

    /** Returns what it takes to make the state match a file. Changes nothing. */
    Proposal propose(ConfigApply.Input file) throws ConfigException {
        Map<String, Section> known = new LinkedHashMap<>();
        sections.get().forEach(section -> known.put(section.name(), section));
        var proposal = new Proposal(file.isAtSocket());
        var problems = new ProblemList();
        ExportFile.read(file.source(), file.text()).forEach((name, entry) -> {
            Section section = known.get(name);
            if (section == null) {
                reportUnknown(name, entry, known, problems);
            } else if (entry.value() instanceof ConfigNode.Scalar) {
                problems.add(
                        entry.keyOrigin(),
                        name,
                        "has no entries; write '" + name + ": " + section.withoutEntries()
                                + "' to remove them all, or delete this line to keep them");
            } else {
                section.propose(entry.value(), proposal, problems);
            }
        });
        if (!problems.isEmpty()) {
            throw new ConfigException(problems.list());
        }
        return proposal;
    }

    /** Skipping a section could leave a site without the password that it has there, so only an empty one is skipped. */
    private void reportUnknown(String name, ConfigNode.Entry entry, Map<String, Section> known, ProblemList problems) {
        String hint = Suggestion.hint(name, known.keySet());
        boolean isEmpty = !(entry.value() instanceof ConfigNode.Scalar)
                && NormalForm.of(entry.value()).isEmpty();
        if (isBackend && (hint.isEmpty() || DocumentSchema.KINDS.containsKey(name))) {
            if (!isEmpty) {
                problems.add(
                        entry.keyOrigin(),
                        QuotedText.line(name),
                        "a backend has only " + FileSection.NAME + "; apply this file on a load balancer");
            }
        } else {
            problems.add(
                    entry.keyOrigin(),
                    QuotedText.line(name),
                    "unknown section"
                            + (hint.isEmpty()
                                    ? "; check the indentation, or use one of " + String.join(", ", known.keySet())
                                    : hint));
        }
    }
}
