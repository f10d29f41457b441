package io.scrimplb.app.main.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProgramClassesTest {
    static final class Used {}

    static final class Late {}

    @TempDir
    Path directory;

    @Test
    void classesOfPackagesInUseCanBeUsedAfterTheJarWasOverwritten() throws Exception {
        Path jar = directory.resolve("program.jar");
        List<Class<?>> content = List.of(Used.class, Late.class, StateDirectory.class);
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (Class<?> type : content) {
                String name = type.getName().replace('.', '/') + ".class";
                out.putNextEntry(new JarEntry(name));
                try (InputStream in =
                        Objects.requireNonNull(type.getClassLoader().getResourceAsStream(name))) {
                    in.transferTo(out);
                }
            }
        }
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
            loader.loadClass(Used.class.getName());

            ProgramClasses.load(jar.toFile(), loader, List.of());

            Files.write(jar, new byte[(int) Files.size(jar)]);
            assertThat(loader.loadClass(Late.class.getName()).getClassLoader()).isEqualTo(loader);
            assertThatThrownBy(() -> loader.loadClass(StateDirectory.class.getName()))
                    .as("a class of a package that is not in use")
                    .isInstanceOf(ClassNotFoundException.class);
        }
    }
}
