package io.scrimplb.app.core.cli;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A table for a terminal. Columns are as wide as their longest cell; the last one is cut at the edge. Not thread-safe. */
public final class TextTable {
    private static final String GAP = "  ";

    private final String[] titles;
    private final List<String[]> rows = new ArrayList<>();

    /** @param titles one with a leading space belongs to a column of numbers, which is aligned at the right */
    public TextTable(String... titles) {
        this.titles = titles;
    }

    /**
     * Adds a row, and returns this table.
     *
     * @throws IllegalArgumentException unless there is one cell for each column
     */
    public TextTable row(String... cells) {
        if (cells.length != titles.length) {
            throw new IllegalArgumentException(cells.length + " cells for " + titles.length + " columns");
        }
        rows.add(cells);
        return this;
    }

    /**
     * The lines, titles first.
     *
     * @param width columns of the terminal; longer lines are cut
     */
    public List<String> lines(int width) {
        int[] widths = new int[titles.length];
        for (int column = 0; column < titles.length; column++) {
            widths[column] = titles[column].strip().length();
            for (String[] row : rows) {
                widths[column] = Math.max(widths[column], row[column].length());
            }
        }
        List<String> lines = new ArrayList<>();
        lines.add(line(Arrays.stream(titles).map(String::strip).toArray(String[]::new), widths, width));
        rows.forEach(row -> lines.add(line(row, widths, width)));
        return lines;
    }

    private String line(String[] cells, int[] widths, int width) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < cells.length; column++) {
            String space = " ".repeat(widths[column] - cells[column].length());
            boolean right = titles[column].startsWith(" ");
            line.append(column == 0 ? "" : GAP).append(right ? space + cells[column] : cells[column] + space);
        }
        return cut(line.toString().stripTrailing(), width);
    }

    /** The text, or its beginning and an ellipsis if it is too long. */
    public static String cut(String text, int width) {
        return text.length() <= width ? text : text.substring(0, Math.max(0, width - 1)) + "…";
    }
}
