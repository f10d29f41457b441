package io.scrimplb.app.model.application;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AllowedDirsTest {
    private final FileSystem disk = Jimfs.newFileSystem(Configuration.unix().toBuilder()
            .setAttributeViews("posix")
            .setDefaultAttributeValue("owner:owner", "root")
            .build());

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @ParameterizedTest
    @CsvSource({"root, rwxr-xr-x, true", "anna, rwxr-xr-x, false", "root, rwxrwxr-x, false", "root, rwxr-xrwx, false"})
    void aLinkThatLeavesItsDirectoryIsFollowedOnlyIfNobodyButRootCouldHaveMadeIt(
            String owner, String permissions, boolean followed) throws IOException {
        Path link = link("/home/site/public", "/etc/keys");
        Path above = disk.getPath("/home");
        Files.setOwner(above, disk.getUserPrincipalLookupService().lookupPrincipalByName(owner));
        Files.setPosixFilePermissions(above, PosixFilePermissions.fromString(permissions));

        assertThat(AllowedDirs.entryFor(link))
                .isEqualTo(followed ? Optional.of(disk.getPath("/etc/keys")) : Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({"/opt/shop/current, /opt/shop/releases/1, /opt/shop", "/opt/current, /opt/releases/1, /opt/releases/1"})
    void aLinkToAReleaseAllowsItsDirectoryUnlessThatIsAtTheTop(String link, String target, String allowed)
            throws IOException {
        assertThat(AllowedDirs.entryFor(link(link, target))).contains(disk.getPath(allowed));
    }

    private Path link(String name, String target) throws IOException {
        Path link = disk.getPath(name);
        Files.createDirectories(link.getParent());
        return Files.createSymbolicLink(link, Files.createDirectories(disk.getPath(target)));
    }
}
