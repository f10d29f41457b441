package io.scrimplb.app.it.forwarding;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;

/** Servers from Debian packages, each on a port of loopback, with its files in the directory of the test. */
final class RealServers {
    private static final String APACHE = """
            ServerRoot ${DIRECTORY}
            ServerName localhost
            Listen 127.0.0.1:${PORT}
            PidFile ${DIRECTORY}/apache.pid
            ErrorLog /dev/stderr
            User www-data
            Group www-data
            LoadModule mpm_prefork_module /usr/lib/apache2/modules/mod_mpm_prefork.so
            LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
            LoadModule alias_module /usr/lib/apache2/modules/mod_alias.so
            LoadModule env_module /usr/lib/apache2/modules/mod_env.so
            LoadModule cgi_module /usr/lib/apache2/modules/mod_cgi.so
            LoadModule dav_module /usr/lib/apache2/modules/mod_dav.so
            LoadModule dav_fs_module /usr/lib/apache2/modules/mod_dav_fs.so
            DocumentRoot ${DIRECTORY}/htdocs
            DavLockDB ${DIRECTORY}/htdocs/locks
            <Location /dav/>
              Dav On
            </Location>
            ScriptAlias /git/ /usr/lib/git-core/git-http-backend/
            SetEnv GIT_PROJECT_ROOT ${DIRECTORY}/htdocs
            SetEnv GIT_HTTP_EXPORT_ALL 1
            # The test owns the repository, and apache's user works in it.
            SetEnv GIT_CONFIG_COUNT 1
            SetEnv GIT_CONFIG_KEY_0 safe.directory
            SetEnv GIT_CONFIG_VALUE_0 *
            """;

    private static final String REGISTRY = """
            version: 0.1
            log:
              level: warn
            storage:
              filesystem:
                rootdirectory: ${DIRECTORY}/registry
            http:
              addr: 127.0.0.1:${PORT}
              secret: test
            """;

    private final Rig rig;
    private final Path directory;

    RealServers(Rig rig, Path directory) {
        this.rig = rig;
        this.directory = directory;
    }

    /** What apache serves: files by WebDAV in {@code dav/}, repositories of git at {@code /git/}. */
    Path documents() {
        return directory.resolve("htdocs");
    }

    /** @return its port */
    int apache() throws IOException {
        // Apache gives up root, and the directory of a test is closed to others.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (Path path : new Path[] {documents(), documents().resolve("dav")}) {
            Files.createDirectory(path);
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxrwxrwx"));
        }
        int port = Ports.any();
        String file = configuration("apache.conf", APACHE, port);
        rig.installed("apache2", "apache2-bin", directory, Map.of(), "-f", file, "-D", "FOREGROUND");
        return port;
    }

    /** @return its port */
    int dockerRegistry() throws IOException {
        int port = Ports.any();
        rig.installed(
                "docker-registry",
                "docker-registry",
                directory,
                Map.of(),
                "serve",
                configuration("registry.yml", REGISTRY, port));
        return port;
    }

    private String configuration(String name, String template, int port) throws IOException {
        String text = template.replace("${DIRECTORY}", directory.toString()).replace("${PORT}", "" + port);
        return Files.writeString(directory.resolve(name), text).toString();
    }
}
