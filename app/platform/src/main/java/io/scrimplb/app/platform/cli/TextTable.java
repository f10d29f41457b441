package io.scrimplb.app.platform.cli;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Formats a table for a terminal. Each column is as wide as its longest cell. Not thread-safe.
 */
public final class TextTable {
    private static final String GAP = "  ";

    private final String[] titles;
    private final List<String[]> rows = new ArrayList<>();

    /**
     * Creates an empty table.
     *
     * @param titles the column titles; a leading space marks a right-aligned numeric column
     */
    public TextTable(String... titles) {
        this.titles = titles;
    }

    /**
     * Adds a row, and returns this table.
     *
     * @throws IllegalArgumentException unless there is one cell for each column
     */
    public TextTable addRow(String... cells) {
        if (cells.length != titles.length) {
            throw new IllegalArgumentException(cells.length + " cells for " + titles.length + " columns");
        }
        rows.add(cells);
        return this;
    }

    /** Returns the header line followed by the rows. */
    public List<String> lines() {
        int[] widths = new int[titles.length];
        for (int column = 0; column < titles.length; column++) {
            widths[column] = titles[column].strip().length();
            for (String[] row : rows) {
                widths[column] = Math.max(widths[column], row[column].length());
            }
        }
        List<String> lines = new ArrayList<>();
        lines.add(line(Arrays.stream(titles).map(String::strip).toArray(String[]::new), widths));
        rows.forEach(row -> lines.add(line(row, widths)));
        return lines;
    }

    private String line(String[] cells, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < cells.length; column++) {
            String space = " ".repeat(widths[column] - cells[column].length());
            boolean right = titles[column].startsWith(" ");
            line.append(column == 0 ? "" : GAP).append(right ? space + cells[column] : cells[column] + space);
        }
        return line.toString().stripTrailing();
    }

    /** Truncates the text with an ellipsis if it is longer than {@code width}. */
    public static String cut(String text, int width) {
        return text.length() <= width ? text : text.substring(0, Math.max(0, width - 1)) + "…";
    }
}
