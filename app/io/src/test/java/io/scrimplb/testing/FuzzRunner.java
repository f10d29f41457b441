package io.scrimplb.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * Fuzzes targets with Jazzer, guided by coverage, each in a process of its own. Only on demand, because it takes
 * minutes and needs the Maven profile {@code fuzz}. The system property {@code fuzz.targets} selects targets, {@code
 * fuzz.seconds} is the time for each.
 *
 * @param instrumented classes whose coverage guides the fuzzer, as a pattern of Jazzer
 * @param maxInputBytes largest input
 * @param dictionary strings that random changes would rarely produce, in the syntax of libFuzzer without the quotes
 */
public record FuzzRunner(String instrumented, int maxInputBytes, List<String> dictionary) {
    private static final String FUZZER = "com.code_intelligence.jazzer.Jazzer";

    /**
     * @param label name on the command line
     * @param entry class whose {@code fuzzerTestOneInput} is called
     */
    public record Target(String label, Class<?> entry, List<byte[]> seeds) {}

    /** One test for each selected target. It fails if the fuzzer finds an error. */
    public Stream<DynamicTest> tests(List<Target> targets) {
        String selected = System.getProperty("fuzz.targets", "all").toLowerCase(Locale.ROOT);
        int seconds = Integer.getInteger("fuzz.seconds", 120);
        if (selected.equals("all")) {
            return targets.stream().map(target -> test(target, seconds));
        }
        List<String> labels = List.of(selected.split(","));
        assertThat(targets)
                .extracting(Target::label)
                .as("targets; see bench/fuzz")
                .containsAll(labels);
        return targets.stream()
                .filter(target -> labels.contains(target.label()))
                .map(target -> test(target, seconds));
    }

    private DynamicTest test(Target target, int seconds) {
        return DynamicTest.dynamicTest(target.label(), () -> run(target, seconds));
    }

    private void run(Target target, int seconds) throws IOException, InterruptedException {
        Path directory = Path.of("target", "fuzz", target.label()).toAbsolutePath();
        Path corpus = Files.createDirectories(directory.resolve("corpus"));
        Path seeds = Files.createDirectories(directory.resolve("seeds"));
        int number = 0;
        for (byte[] seed : target.seeds()) {
            Files.write(seeds.resolve("seed-" + number++), seed);
        }
        Path words = Files.write(
                directory.resolve("dictionary"),
                dictionary.stream().map(word -> '"' + word + '"').toList());
        Process fuzzer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx768m",
                        "-XX:+UseSerialGC",
                        "-XX:+EnableDynamicAgentLoading",
                        "-Dio.netty.leakDetection.level=disabled",
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
                        "-cp",
                        System.getProperty("java.class.path"),
                        FUZZER,
                        "--target_class=" + target.entry().getName(),
                        "--instrumentation_includes=" + instrumented,
                        "--custom_hook_includes=" + instrumented,
                        "--mutator_framework=false",
                        "--reproducer_path=" + directory,
                        "-artifact_prefix=" + directory + "/",
                        "-dict=" + words,
                        "-max_total_time=" + seconds,
                        "-max_len=" + maxInputBytes,
                        "-timeout=20",
                        "-rss_limit_mb=0",
                        "-print_final_stats=1",
                        corpus.toString(),
                        seeds.toString())
                .redirectErrorStream(true)
                .directory(directory.toFile())
                .start();
        Path log = directory.resolve("log");
        StringBuilder summary = new StringBuilder();
        try (BufferedReader lines = fuzzer.inputReader();
                var copy = Files.newBufferedWriter(log)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                copy.write(line + "\n");
                if (line.startsWith("stat::") || line.contains("DONE") || line.contains("INITED")) {
                    summary.append(line).append('\n');
                }
            }
        } finally {
            fuzzer.destroy();
        }
        System.out.println(target.label() + ":\n" + summary);
        assertThat(fuzzer.waitFor()).as("exit code of the fuzzer; see " + log).isZero();
    }
}
