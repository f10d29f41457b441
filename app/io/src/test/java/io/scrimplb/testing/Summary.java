package io.scrimplb.testing;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Ends {@code mvn verify}: counts the tests by outcome, and gives the reasons for skipped tests. */
public final class Summary {
    private Summary() {}

    /** Runs in Maven's own process. @param arguments the directory of the project */
    public static void main(String[] arguments) throws Exception {
        long start = ManagementFactory.getRuntimeMXBean().getStartTime();
        of(Path.of(arguments[0]), start).forEach(System.out::println);
    }

    /** The lines for the reports of all modules; none if no test ran. Reports from before {@code sinceMillis} do not count. */
    static List<String> of(Path project, long sinceMillis) throws Exception {
        List<File> reports = modulesIn(project.toFile())
                .flatMap(module -> Stream.of("surefire", "failsafe")
                        .flatMap(plugin -> filesIn(new File(module, "target/" + plugin + "-reports"))))
                .filter(file -> file.getName().startsWith("TEST-") && file.lastModified() >= sinceMillis)
                .toList();
        int passed = 0;
        int failed = 0;
        Map<String, Integer> skipped = new TreeMap<>();
        for (File report : reports) {
            NodeList tests = DocumentBuilderFactory.newDefaultInstance()
                    .newDocumentBuilder()
                    .parse(report)
                    .getElementsByTagName("testcase");
            for (int i = 0; i < tests.getLength(); i++) {
                Element test = (Element) tests.item(i);
                if (test.getElementsByTagName("skipped").item(0) instanceof Element skip) {
                    skipped.merge(reason(skip), 1, Integer::sum);
                } else if (has(test, "failure") || has(test, "error")) {
                    failed++;
                } else {
                    passed++;
                }
            }
        }
        if (reports.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        int allSkipped = skipped.values().stream().mapToInt(count -> count).sum();
        lines.add("Tests: " + passed + " passed, " + failed + " failed, " + allSkipped + " skipped.");
        skipped.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEach(entry -> lines.add("%6d skipped: %s".formatted(entry.getValue(), entry.getKey())));
        return lines;
    }

    /** A test that has ended itself has no message, but a stack trace that begins with the reason. */
    private static String reason(Element skip) {
        String text = skip.hasAttribute("message") ? skip.getAttribute("message") : skip.getTextContent();
        return text.replaceFirst("^(\\S+Exception:\\s*)?(Assumption failed: )?", "")
                .lines()
                .findFirst()
                .orElse("no reason given");
    }

    private static boolean has(Element test, String outcome) {
        return test.getElementsByTagName(outcome).getLength() > 0;
    }

    private static Stream<File> filesIn(File directory) {
        return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of);
    }

    private static Stream<File> modulesIn(File parent) {
        return filesIn(parent)
                .flatMap(module -> Stream.concat(
                        Stream.of(module), new File(module, "pom.xml").exists() ? modulesIn(module) : Stream.empty()));
    }
}
