package io.scrimplb.app.platform.upgrade;

import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.RevisionCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A state directory of format 1 with every form that format 2 no longer has. */
final class Format1 {
    static final FileTime MODIFIED = FileTime.from(Instant.parse("2020-01-01T00:00:00Z"));
    static final Revision SITE = revision("static-backends/site", "{'addresses':['127.0.0.1:1'],'domains':'a.test'}");
    static final Revision SINGLE = revision("applications/single", "{'weight':2}");
    static final Revision REPLACED = revision("applications/replaced", "{'weight':3}");

    private Format1() {}

    static Revision revision(String key, String content) {
        return Revision.of(
                DocumentKey.parse(key), List.of(), Optional.of(content.replace('\'', '"')), "anna", Instant.EPOCH, "");
    }

    private static String line(Revision revision) {
        return RevisionCodec.encode(revision) + "\n";
    }

    static Path write(Path state) throws IOException {
        Map<String, String> files = new TreeMap<>();
        files.put(
                "shared-configuration/documents.jsonl",
                line(SITE)
                        + "unreadable\n"
                        + line(revision("applications/blog", "{'filters':[{'deny':'192.0.2.1'}],'weight':5}"))
                        + line(revision("applications/blog@a.test:443", "{'filters':[{'allow':'10.0.0.0/8'}]}"))
                        + line(revision("applications/wiki@b.test", "{'filters':{'allow':'10.1.0.0/16'},'weight':7}")));
        files.put("shared-configuration/applications.single.json", "{\"replaced\":[]}\n" + line(SINGLE));
        files.put(
                "shared-configuration/applications.replaced.json",
                "{\"replaced\":[\"" + REPLACED.id() + "\"]}\n" + line(REPLACED));
        files.put("cluster/added-files.json", "{}");
        files.put("cluster/apps.d/pages.yaml", "{domains: pages.test, files: " + state.getParent() + "}\n");
        files.put("cluster/apps.d/two.yaml", """
                # Both addresses matter.
                - {name: one, domains: addresses.test, addresses: "127.0.0.1:1"}
                - name: two
                  "addresses": [127.0.0.1:2]
                """);
        files.put("cluster/application-files.json", """
                {"contents":{"/etc/a.json":{"text":"{\\"addresses\\": \\"127.0.0.1:1\\"}","modified-millis":5}}}""");
        files.put("cluster/file-defaults.jsonl", """
                {"id":"1","machine":"lb","hashes":["abc"],"stamp-millis":9}
                """);
        files.put("cluster/backends.json", """
                {"backends":[{"name":"lb","own":true},{"name":"old","told":{"applications":[]}},{"name":"web"}]}""");
        files.put("cluster/incidents.jsonl", """
                {"kind":"APPLICATION_DOWN","id":"SHOP","subject":{"kind":"application","name":"SHOP"}}
                """);
        files.put("cluster/credentials.json", "{\"issued\":[{\"kind\":\"API_TOKEN\"}],\"revoked\":[]}\n");
        files.put("cluster/history-heartbeat", "H4sIAAAAAAAA/2NkYGBcdGE7xxVGBgCc4GFQCwAAAA==");
        files.put("backend/apps.d/own.yaml", "addresses: 127.0.0.1:3\n");
        files.put("access.log", "a file of the operator");
        for (var file : files.entrySet()) {
            Path path = state.resolve(file.getKey());
            Files.createDirectories(path.getParent());
            Files.setLastModifiedTime(Files.writeString(path, file.getValue()), MODIFIED);
        }
        return state;
    }

    /** Returns the text of each file, apart from locks and the copies from before an upgrade. */
    static SortedMap<String, String> contents(Path state) throws IOException {
        SortedMap<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(state)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = state.relativize(file).toString();
                if (!name.matches("before-upgrade/.*|\\.before-restore-.*|.*/lock")) {
                    contents.put(name, Files.readString(file));
                }
            }
        }
        return contents;
    }
}
