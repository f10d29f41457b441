package io.scrimplb.app.platform.upgrade;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import java.util.List;

/** Converts the application files that a state directory holds, and the saved texts of those that are elsewhere. */
final class ApplicationFilesToFormat2 {
    private ApplicationFilesToFormat2() {}

    static void convert(StateFiles files) {
        for (String directory : List.of("cluster", "backend")) {
            replaceExemption(files, directory);
            for (String name : files.names(directory + "/apps\\.d/[^/]+\\.(json|ya?ml)")) {
                files.write(name, withAddress(name, files.read(name).orElseThrow()));
            }
            // With these texts, an operator's own file that has the old key is served until it is corrected.
            for (String name : files.names(directory + "/(application|mounted)-files\\.json")) {
                files.editJson(name, ApplicationFilesToFormat2::convertSavedTexts);
            }
        }
    }

    /** The file {@code added-files.json} exempted the files in {@code apps.d} from {@code allowed-dirs}. */
    private static void replaceExemption(StateFiles files, String directory) {
        String exemption = directory + "/added-files.json";
        if (files.read(exemption).isPresent()) {
            List<String> paths = new ApplicationDirectory(files.path(directory + "/apps.d"), List.of(), List.of())
                    .files().stream()
                            .flatMap(file -> file.missingAllowedDirs().stream())
                            .map(PathText::of)
                            .filter(path -> path.lines().count() == 1)
                            .distinct()
                            .toList();
            files.addLines(directory + "/allowed-dirs", paths);
            files.delete(exemption);
        }
    }

    private static void convertSavedTexts(ObjectNode saved) {
        saved.path("contents").forEachEntry((name, content) -> {
            if (content instanceof ObjectNode entry && entry.path("text").isTextual()) {
                entry.put("text", withAddress(name, entry.path("text").asText()));
            }
        });
    }

    /** Renames the key {@code addresses} of each application, and keeps all other text. */
    private static String withAddress(String name, String text) {
        if (!text.contains("addresses")) {
            return text;
        }
        List<ConfigNode> applications = new DocumentParser(name, new ProblemList())
                .parse(text, DocumentParser.isYaml(name))
                .map(root -> root instanceof ConfigNode.Sequence list ? list.elements() : List.of(root))
                .orElse(List.of());
        for (ConfigNode application : applications) {
            if (application instanceof ConfigNode.Mapping keys
                    && keys.entries().get("addresses") != null
                    && keys.entries().get("addresses").keyOrigin() instanceof ValueOrigin.InFile place) {
                int start = text.indexOf("addresses", offset(text, place));
                String renamed = text.substring(0, start) + "address" + text.substring(start + "addresses".length());
                // The other applications are found again, because their places may have moved.
                return withAddress(name, renamed);
            }
        }
        return text;
    }

    private static int offset(String text, ValueOrigin.InFile place) {
        int lineStart = 0;
        for (int line = 1; line < place.line(); line++) {
            lineStart = text.indexOf('\n', lineStart) + 1;
        }
        return lineStart + place.column() - 1;
    }
}
