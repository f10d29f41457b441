package io.scrimplb.app.model.schema;

import java.io.StringReader;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.scanner.Scanner;
import org.yaml.snakeyaml.scanner.ScannerImpl;
import org.yaml.snakeyaml.tokens.Token;

/**
 * Turns the tabs between the tokens of a YAML text into spaces. YAML allows them (version 1.2, section 6.2), but
 * SnakeYAML does not. Tabs within values stay. So do tabs that indent a block, whose depth would be a guess.
 */
final class YamlTabs {
    private YamlTabs() {}

    /** Returns a text in which every token has the same position as before. */
    static String toSpaces(String text) {
        if (text.indexOf('\t') < 0) {
            return text;
        }
        int[] points = text.codePoints().toArray();
        Scanner tokens =
                new ScannerImpl(new StreamReader(new StringReader(text.replace('\t', ' '))), new LoaderOptions());
        int position = 0;
        int openBrackets = 0;
        try {
            while (tokens.checkToken()) {
                Token token = tokens.getToken();
                int start = token.getStartMark().getIndex();
                boolean indentationCounts = openBrackets == 0 && start < points.length;
                int end = indentationCounts ? beforeIndentation(points, start) : start;
                for (int i = position; i < end; i++) {
                    points[i] = points[i] == '\t' ? ' ' : points[i];
                }
                position = Math.max(position, token.getEndMark().getIndex());
                openBrackets += switch (token.getTokenId()) {
                    case FlowMappingStart, FlowSequenceStart -> 1;
                    case FlowMappingEnd, FlowSequenceEnd -> -1;
                    default -> 0;
                };
            }
        } catch (YAMLException invalid) {
            // The parser will report the error.
        }
        return new String(points, 0, points.length);
    }

    /** Returns the start of the line if a token is the first in its line, and otherwise the start of the token. */
    private static int beforeIndentation(int[] points, int start) {
        int index = start;
        while (index > 0 && (points[index - 1] == ' ' || points[index - 1] == '\t')) {
            index--;
        }
        return index == 0 || points[index - 1] == '\n' || points[index - 1] == '\r' ? index : start;
    }
}
