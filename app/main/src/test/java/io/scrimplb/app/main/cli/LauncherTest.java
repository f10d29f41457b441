package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.load.ConfigLoader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the launcher starts the JVM. A script that prints its arguments takes the place of Java. */
@EnabledOnOs(OS.LINUX)
class LauncherTest {
    private static final Path LAUNCHER = Path.of("dist", "scrimp");
    private static final String SAVED = "-XX:SharedArchiveFile=saved";

    @TempDir
    Path prefix;

    @BeforeEach
    void install() throws Exception {
        write(
                "bin/scrimp",
                Files.readString(LAUNCHER)
                        .replace("/usr/local", prefix.toRealPath().toString())
                        .replace("/var/cache/scrimplb", "cache")
                        .replace("/etc/scrimplb", "etc"));
        write("libexec/scrimplb/functions", Files.readString(Path.of("dist", "systemd", "functions")));
        write("libexec/scrimplb/run-role", "");
        write("lib/scrimplb/java/bin/java", "#!/bin/sh\necho \"$@\"\n");
        write("cache/jvm.options", "-Xmx32m");
        write("etc/scrimp.json", Files.readString(Path.of("dist", "debian", "scrimp.json")));
        shell(". libexec/scrimplb/functions; echo " + SAVED + " >cache/lb-$(memory_sizes).options");
    }

    @Test
    void thePackagedConfigurationNeedsNoSecondJvm() throws Exception {
        assertThat(shell("sh bin/scrimp lb")).contains(SAVED).doesNotContain("jvm-options");
        assertThat(shell("sh bin/scrimp backend")).contains("@cache/").doesNotContain("jvm-options");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo 'memory: 1g' >etc/scrimp.yaml; sh bin/scrimp lb",
                "echo 'http3: true' >other.yaml; sh bin/scrimp lb --config=other.yaml",
                "echo 'memory: 1g' >other.yaml; SCRIMP_CONFIG=other.yaml sh bin/scrimp lb",
                "SCRIMP_LIMITS_MEMORY=1g sh bin/scrimp lb",
                "SCRIMP_LIMITS_FILE=limits.json sh bin/scrimp lb",
                "JAVA_HOME=/other sh bin/scrimp lb",
                "mv cache/lb-* cache/lb-16.options; sh bin/scrimp lb",
                "truncate -s 0 cache/lb-*; sh bin/scrimp lb",
                "truncate -s 0 cache/jvm.options; sh bin/scrimp backend"
            })
    void optionsThatAreOutdatedOrLostAreComputedAgain(String commands) throws Exception {
        assertThat(shell(commands)).contains("jvm-options").doesNotContain(SAVED);
    }

    @Test
    void aCommandStartsWithLittleMemoryBecauseItMayShareAContainerWithTheLoadBalancer() throws Exception {
        assertThat(shell("sh bin/scrimp status")).contains("-Xms8m -Xmn2m");
    }

    @Test
    void inTheImageTheKernelEndsACommandBeforeTheLoadBalancer() throws Exception {
        write(
                "entry",
                Files.readString(Path.of("dist", "docker", "entry"))
                        .replace("/data", "data")
                        .replace("/var/run/docker.sock", "none")
                        .replace("exec /usr/bin/scrimp \"$@\"", "exec cat /proc/self/oom_score_adj"));

        assertThat(shell("sh entry status").strip()).isEqualTo("1000");
        assertThat(shell("sh entry lb")).isEqualTo(shell("cat /proc/self/oom_score_adj"));
    }

    @Test
    void withoutSavedOptionsTheConfigurationIsReadOnlyIfItMayChangeThem() throws Exception {
        assertThat(shell("rm cache/lb-*; sh bin/scrimp lb")).contains("jvm-options lb --defaults");
        assertThat(shell("SCRIMP_LIMITS_MEMORY=1g sh bin/scrimp lb"))
                .contains("jvm-options lb")
                .doesNotContain("--defaults");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo >>etc/scrimp.json",
                "echo >>cache/jvm.options",
                "echo >>enabled",
                "export REFERENCED=other",
                "truncate -s 65 run/*.engine"
            })
    void theUnitAsksJavaAboutTheEngineOnlyAfterAChange(String change) throws Exception {
        String root = prefix.toRealPath() + "/";
        for (String script : List.of("prepare-unit", "functions")) {
            write(
                    script,
                    Files.readString(Path.of("dist", "systemd", script))
                            .replace("/var/cache/scrimplb", root + "cache")
                            .replace("/etc/scrimplb", root + "etc")
                            .replace("=/run/", "=" + root + "run/"));
        }
        write("stubs/scrimp", "#!/bin/sh\necho asked >>" + root + "log\necho off\n");
        write("stubs/gpasswd", "#!/bin/sh\necho \"$1\" >&2\n");
        write("stubs/id", "#!/bin/sh\necho docker\n");
        write("stubs/systemctl", "#!/bin/sh\n");
        String prepare = "INVOCATION_ID=$((n += 1)) $PWD/prepare-unit backend; ";

        String output = shell("mkdir run; ln -s . etc/apps.d; touch enabled; "
                + "export PATH=$PWD/stubs:$PATH SCRIMP_DOCKER_ENABLED_FILE=$PWD/enabled; "
                + prepare + prepare + "cat log; " + change + "; " + prepare + "cat log");

        assertThat(output.lines()).containsExactly("--delete", "--delete", "asked", "--delete", "asked", "asked");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lb", "backend", "doctor"})
    void systemErrorsAreNotTranslatedAndTheEncodingIsKept(String command) throws Exception {
        write("lib/scrimplb/java/bin/java", "#!/bin/sh\ncat missing || echo \"$LANGUAGE $LC_ALL\"\n");

        assertThat(shell("LANGUAGE=de LC_ALL=C.UTF-8 sh bin/scrimp " + command))
                .endsWith("No such file or directory\nC C.UTF-8\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lb", "backend"})
    void aRoleGetsOneMallocArenaPerProcessorByDefault(String role) throws Exception {
        write("lib/scrimplb/java/bin/java", "#!/bin/sh\necho \"${MALLOC_ARENA_MAX:-unset}\"\n");

        assertThat(shell("OMP_NUM_THREADS=99 sh bin/scrimp " + role)).isEqualTo(shell("nproc"));
        assertThat(shell("MALLOC_ARENA_MAX=99 sh bin/scrimp " + role)).isEqualTo("99\n");
        assertThat(shell("sh bin/scrimp deploy")).isEqualTo("unset\n");
    }

    @Test
    void theLauncherKnowsEveryDefaultConfigurationFile() throws IOException {
        assertThat(Files.readString(LAUNCHER).split("\\s+"))
                .containsAll(
                        ConfigLoader.SEARCH_PATH.stream().map(Path::toString).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"lb -c 'my file'", "backend --app a=1 --config='my file'", "-config-file 'my file'"})
    void commandsInTheImageUseTheFileOfTheRunningProcess(String arguments) throws Exception {
        write(
                "entry",
                Files.readString(Path.of("dist", "docker", "entry"))
                        .replace("/proc/", "proc/")
                        .replace("/var/run/", "run/")
                        .replace("exec /usr/bin/scrimp", "exec ./print"));
        write("print", "#!/bin/sh\necho \"${SCRIMP_CONFIG:-none}\"\n");
        write("my file", "");
        write("proc/uptime", "100 100\n");
        write("proc/1/stat", "1\n");
        write("proc/1/cmdline", "sh\0-c\0print\0");
        write("proc/2/cmdline", "java\0-jar\0/scrimp-proxy.jar\0validate\0-c\0print\0");
        shell("mkdir proc/7; printf '%s\\0' java -jar /scrimp-proxy.jar " + arguments + " >proc/7/cmdline");

        assertThat(shell("sh entry healthcheck")).isEqualTo("my file\n");
        assertThat(shell("SCRIMP_CONFIG=other sh entry status")).isEqualTo("other\n");
        assertThat(shell("sh entry backend")).isEqualTo("none\n");

        shell("printf '%s\\0' /usr/bin/scrimp " + arguments + " >proc/7/cmdline");
        assertThat(shell("sh entry status")).as("with the native executable").isEqualTo("my file\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "touch lib/scrimplb/guards",
                "touch lib/scrimplb-backend/credentials",
                "mkdir other; touch other/guards; echo SCRIMP_STATE_DIR=$PWD/other >etc/environment.lb"
            })
    void anUpgradeDoesNotReplaceALostConfigurationFileButSaysHow(String earlierRun) throws Exception {
        String install = prepareAfterInstall();

        String output = shell(earlierRun.replace("lib/", "var/") + "; " + install);

        assertThat(prefix.resolve("etc/scrimp.json")).doesNotExist();
        shell(output.substring(output.indexOf("sudo ") + "sudo ".length()));
        assertThat(prefix.resolve("etc/scrimp.json")).hasContent("{}");
        assertThat(shell(install)).isEmpty();
    }

    @Test
    void aMachineWithoutStateGetsTheDefaultConfigurationFile() throws Exception {
        assertThat(shell(prepareAfterInstall())).isEmpty();
        assertThat(prefix.resolve("etc/scrimp.json")).hasContent("{}");
    }

    /** Returns the command that the package runs, on a machine with empty state directories and no configuration. */
    private String prepareAfterInstall() throws Exception {
        String root = prefix.toRealPath() + "/";
        for (String script : List.of("after-install", "functions")) {
            write(
                    "libexec/scrimplb/" + script,
                    Files.readString(Path.of("dist", "systemd", script))
                            .replace("/var/lib/", root + "var/")
                            .replace("/etc/scrimplb", root + "etc"));
        }
        write("share/scrimplb/scrimp.json", "{}");
        shell("rm etc/scrimp.json; mkdir -p var/scrimplb var/scrimplb-backend");
        return root + "libexec/scrimplb/after-install configuration " + root + "share/scrimplb/scrimp.json";
    }

    private void write(String name, String text) throws IOException {
        Path file = prefix.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("rwx------"));
    }

    private String shell(String commands) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        "env", "-i", "PATH=/usr/bin:/bin", "STATE_DIRECTORY=state", "sh", "-ec", commands)
                .directory(prefix.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
