package io.scrimplb.app.platform.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Compares what the program does with a text file in {@code src/test/resources/recordings}. With {@code
 * -Dscrimp.write-recordings}, writes the file instead. A line that begins with {@link #HEADING} starts a case.
 */
public final class Recording {
    public static final Path DIRECTORY = Path.of("main/src/test/resources/recordings");
    public static final String HEADING = "=== ";

    private static final int MAX_SHOWN_LINES = 60;

    private Recording() {}

    /** Fails with the differing lines unless the text is that of the file, whose name is relative to {@link #DIRECTORY}. */
    public static void assertUnchanged(String name, String text) throws IOException {
        Path file = DIRECTORY.resolve(name);
        if (System.getProperty("scrimp.write-recordings") != null) {
            Files.writeString(file, text);
        }
        List<String> recorded = Files.readAllLines(file);
        List<String> actual = text.lines().toList();
        if (!recorded.equals(actual)) {
            throw new AssertionError(file + " has changed (- recorded, + now). If that is intended, run this test with"
                    + " -Dscrimp.write-recordings.\n" + difference(recorded, actual));
        }
    }

    /** The first lines that are not in the longest common subsequence, each below the heading of its case. */
    private static String difference(List<String> recorded, List<String> actual) {
        int[][] common = new int[recorded.size() + 1][actual.size() + 1];
        for (int i = recorded.size() - 1; i >= 0; i--) {
            for (int j = actual.size() - 1; j >= 0; j--) {
                common[i][j] = recorded.get(i).equals(actual.get(j))
                        ? common[i + 1][j + 1] + 1
                        : Math.max(common[i + 1][j], common[i][j + 1]);
            }
        }
        StringBuilder report = new StringBuilder();
        String heading = "";
        int i = 0;
        int j = 0;
        int shown = 0;
        while ((i < recorded.size() || j < actual.size()) && shown < MAX_SHOWN_LINES) {
            if (i < recorded.size() && j < actual.size() && recorded.get(i).equals(actual.get(j))) {
                if (recorded.get(i).startsWith(HEADING)) {
                    heading = recorded.get(i) + "\n";
                }
                i++;
                j++;
                continue;
            }
            report.append(heading).append("line ").append(i + 1);
            heading = "";
            if (j == actual.size() || (i < recorded.size() && common[i + 1][j] >= common[i][j + 1])) {
                report.append(" - ").append(recorded.get(i++));
            } else {
                report.append(" + ").append(actual.get(j++));
            }
            report.append('\n');
            shown++;
        }
        return report.toString();
    }
}
