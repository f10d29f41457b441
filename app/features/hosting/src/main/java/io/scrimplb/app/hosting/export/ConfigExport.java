package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.app.routing.planner.ClosedRoute;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes the state of a process as an export, and compares an export with that state. Thread-safe; methods block. */
public final class ConfigExport {
    /** @param notes one line for each thing that the file does not restore */
    public record Exported(String text, List<String> notes) {}

    private final Optional<BalancerCore> balancer;
    private final Optional<ApplicationDirectory> directory;

    private ConfigExport(Optional<BalancerCore> balancer, Optional<ApplicationDirectory> directory) {
        this.balancer = balancer;
        this.directory = directory;
    }

    /** @param directory empty if the process has no {@code apps.d} */
    public static ConfigExport ofBackend(Optional<ApplicationDirectory> directory) {
        return new ConfigExport(Optional.empty(), directory);
    }

    public static ConfigExport of(BalancerCore balancer, Optional<ApplicationDirectory> directory) {
        return new ConfigExport(Optional.of(balancer), directory);
    }

    private List<Section> sections() throws StoreException {
        List<Section> all = new ArrayList<>();
        directory.map(FileSection::new).ifPresent(all::add);
        if (balancer.isPresent()) {
            all.addAll(sectionsOf(balancer.get()));
        }
        return all;
    }

    private static List<Section> sectionsOf(BalancerCore balancer) throws StoreException {
        List<Section> all = new ArrayList<>();
        var documents = balancer.store().current();
        for (String kind : DocumentSchema.KINDS.keySet()) {
            all.add(new DocumentSection(kind, documents, balancer.config().rules(), balancer.localAddresses()));
        }
        balancer.extensions().stream()
                .flatMap(extension -> extension.exportedTables().stream())
                .sorted(Comparator.comparing(ExportedTable::name))
                .forEach(table -> all.add(new TableSection(table)));
        all.add(new GuardSection(balancer.exportedGuards(), balancer.clock()));
        return all;
    }

    public boolean isBackend() {
        return balancer.isEmpty();
    }

    /** Returns whether this is the only load balancer, so that no other could send it an address list. */
    boolean needsListFiles() {
        return balancer.filter(core -> core.roster().isAlone()).isPresent();
    }

    /** Names the routes that a guard keeps from an application, if there are any. */
    Optional<String> closedRoutesNote() {
        List<String> urls = balancer.stream()
                .flatMap(core -> core.control().status().registry().closedRoutes().stream())
                .filter(ClosedRoute::holdsBack)
                .map(ClosedRoute::url)
                .toList();
        return urls.isEmpty()
                ? Optional.empty()
                : Optional.of("these routes answer 503 until their protection is back: " + Problem.listed(urls, 5)
                        + "; see 'scrimp status'");
    }

    /** @throws ConfigException if an application file has an error */
    public Exported export(boolean withSecrets) throws ConfigException, StoreException {
        var file = new ExportFile();
        List<String> notes = new ArrayList<>();
        for (Section section : sections()) {
            section.export(withSecrets, file, notes);
        }
        if (!withSecrets && file.lacksSecrets()) {
            notes.add("secrets are left out, and read " + QuotedText.MASK + ". A rebuilt machine needs them: keep"
                    + " the output of 'scrimp config export --secrets' in a safe place");
        }
        if (isBackend()) {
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
    Proposal propose(ConfigApply.Input file) throws ConfigException, StoreException {
        Map<String, Section> known = new LinkedHashMap<>();
        sections().forEach(section -> known.put(section.name(), section));
        var proposal = new Proposal(file.isAtSocket());
        var problems = new ProblemList();
        ExportFile.read(file.source(), file.text()).forEach((name, entry) -> {
            Section section = known.get(name);
            if (GuardSection.PREDECESSORS.contains(name)) {
                proposal.addRisk(name + " cannot be restored, so the sites in that section may be public. Export again,"
                        + " or check those sites and delete the section");
            } else if (section == null) {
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
        if (isBackend() && (hint.isEmpty() || DocumentSchema.KINDS.containsKey(name))) {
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
