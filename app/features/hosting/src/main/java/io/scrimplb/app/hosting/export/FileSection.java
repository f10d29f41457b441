package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.edit.FileEdit;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BlockYaml;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.DocumentEditor;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.io.Json;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The section with the files in this machine's {@code apps.d}. Nothing tells a file that a command wrote from one that
 * was written by hand, so it has them all. A file that defines nothing is left out and kept.
 */
final class FileSection implements Section {
    static final String NAME = "application-files";

    private final ApplicationDirectory directory;

    FileSection(ApplicationDirectory directory) {
        this.directory = directory;
    }

    @Override
    public String name() {
        return NAME;
    }

    /** @throws ConfigException if a file has an error, because the export would silently lack its applications */
    @Override
    public void export(boolean withSecrets, ExportFile export, List<String> notes) throws ConfigException {
        List<Problem> errors =
                Files.notExists(directory.path()) ? List.of() : directory.read().errors();
        if (!errors.isEmpty()) {
            throw new ConfigException(errors);
        }
        ObjectNode section = Json.object();
        present().forEach((name, file) -> {
            if (!file.applications().isEmpty()) {
                section.set(name, Secrets.exported(parse(file).orElseThrow(), withSecrets));
            }
        });
        export.add(NAME, "The applications of this machine, by their file in apps.d.", section);
    }

    private Map<String, ApplicationFile> present() {
        Map<String, ApplicationFile> files = new TreeMap<>();
        directory.files().forEach(file -> files.put(nameOf(file), file));
        return files;
    }

    @Override
    public void propose(ConfigNode section, Proposal proposal, ProblemList problems) {
        Map<String, ApplicationFile> others = present();
        List<ApplicationFile> result = new ArrayList<>();
        Map<String, List<Application>> byName = new HashMap<>();
        entriesIn(section, problems).forEach((name, entry) -> {
            if (!ApplicationDirectory.isFileName(name)) {
                problems.add(
                        entry.keyOrigin(), NAME, QuotedText.quote(name) + " must be a file name such as blog.yaml");
                return;
            }
            ApplicationFile before = Optional.ofNullable(others.remove(name)).orElseGet(() -> directory.file(name));
            if (!proposal.isAtSocket && isInvalid(before)) {
                problems.add(
                        entry.keyOrigin(),
                        NAME,
                        before.path() + " contains an error, so it can be replaced only on the machine itself; run"
                                + " 'scrimp config apply' there, " + Installation.CURRENT.withAccess());
                return;
            }
            edited(before, entry, problems).ifPresent(after -> {
                checkNames(after, byName, entry.keyOrigin(), problems);
                result.add(after);
                if (!after.text().equals(before.text())) {
                    add(before, after, proposal);
                }
            });
        });
        for (ApplicationFile other : others.values()) {
            if (other.applications().isEmpty()) {
                result.add(other);
            } else {
                add(other, other.deleted(), proposal);
            }
        }
        checkSize(result, section.origin(), problems);
    }

    /** Nothing tells where such a file has secrets, and the difference would show them. */
    private static boolean isInvalid(ApplicationFile file) {
        return !file.text().isEmpty()
                && file.applications().isEmpty()
                && !file.errors().isEmpty();
    }

    /** Returns the file with the wanted content, or empty after reporting why there can be no such file. */
    private Optional<ApplicationFile> edited(ApplicationFile before, ConfigNode.Entry entry, ProblemList problems) {
        Optional<ConfigNode> stored = parse(before);
        ProblemList found = new ProblemList();
        ConfigNode wanted = Secrets.putBack(entry.value(), stored, found);
        JsonNode content = NormalForm.of(wanted);
        if (found.isEmpty()
                && !before.applications().isEmpty()
                && contentOf(before).equals(Optional.of(content))) {
            return Optional.of(before);
        }
        directory.check(nameOf(before), wanted, found);
        if (!found.isEmpty()) {
            found.list().forEach(problems::add);
            return Optional.empty();
        }
        ApplicationFile after = withComments(before, content)
                .orElseGet(
                        () -> before.withText(isYaml(before) ? BlockYaml.of(content) : content.toPrettyString() + "\n"))
                .withMissingDirsAllowed();
        after.errors().forEach(error -> problems.add(entry.keyOrigin(), NAME, error.toString()));
        return Optional.of(after);
    }

    /** Changes only the values that differ. Returns empty if the file is new, or if its layout does not allow that. */
    private static Optional<ApplicationFile> withComments(ApplicationFile before, JsonNode content) {
        if (content.isEmpty()
                || contentOf(before)
                        .filter(stored -> !stored.isEmpty() && stored.getNodeType() == content.getNodeType())
                        .isEmpty()) {
            return Optional.empty();
        }
        try {
            var editor = new DocumentEditor(before.text(), isYaml(before));
            editor.update(JsonPointer.empty(), content);
            return Optional.of(before.withText(editor.text()))
                    .filter(after -> contentOf(after).equals(Optional.of(content)));
        } catch (DocumentEditor.UneditableException unusual) {
            return Optional.empty();
        }
    }

    private static void checkNames(
            ApplicationFile file, Map<String, List<Application>> byName, ValueOrigin origin, ProblemList problems) {
        for (Application application : file.applications()) {
            List<Application> namesakes = byName.computeIfAbsent(application.name(), name -> new ArrayList<>());
            if (!namesakes.stream().allMatch(application::isAnotherEndpointOf)) {
                problems.add(
                        origin, NAME, "an earlier file defines " + application.name() + " too; rename one of the two");
            }
            namesakes.add(application);
        }
    }

    /** The directory would ignore the files beyond its limits. */
    private static void checkSize(List<ApplicationFile> files, ValueOrigin origin, ProblemList problems) {
        long bytes = files.stream()
                .mapToLong(file -> file.text().getBytes(StandardCharsets.UTF_8).length)
                .sum();
        if (files.size() > ApplicationDirectory.MAX_FILES || bytes > ApplicationDirectory.MAX_BYTES) {
            problems.add(
                    origin,
                    NAME,
                    "a machine can have " + ApplicationDirectory.MAX_FILES + " application files with "
                            + ApplicationDirectory.MAX_BYTES / 1024 + " KiB in all, but these would be " + files.size()
                            + " with " + bytes / 1024 + " KiB");
        }
    }

    private static void add(ApplicationFile before, ApplicationFile after, Proposal proposal) {
        FileEdit edit = new FileEdit("", before, after, false)
                .with(Proposal.consentFor(!before.applications().isEmpty()));
        String entry = NAME + "/" + nameOf(before);
        proposal.files.add(edit);
        proposal.formerDefinitions.addAll(before.applications());
        proposal.newDefinitions.addAll(after.applications());
        if (edit.textAfter().isPresent()) {
            edit.removed().forEach(name -> proposal.addRisk(name + " is removed from " + QuotedText.line(entry)));
        }
        proposal.addChange(
                entry, edit.textBefore(), edit.textAfter(), SettingsDiff.between(contentOf(before), contentOf(after)));
    }

    private static Optional<JsonNode> contentOf(ApplicationFile file) {
        return parse(file).map(NormalForm::of);
    }

    private static Optional<ConfigNode> parse(ApplicationFile file) {
        return new DocumentParser(nameOf(file), new ProblemList()).parse(file.text(), isYaml(file));
    }

    private static boolean isYaml(ApplicationFile file) {
        return DocumentParser.isYaml(nameOf(file));
    }

    private static String nameOf(ApplicationFile file) {
        return String.valueOf(file.path().getFileName());
    }
}
