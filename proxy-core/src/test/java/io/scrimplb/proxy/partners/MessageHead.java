package io.scrimplb.proxy.partners;

import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * The head of an HTTP/1.x message, unchanged and in parts.
 *
 * @param raw all bytes up to and including the empty line, as ISO 8859-1
 * @param startLine request line or status line
 * @param fields header lines in order, with the original case of their names
 */
public record MessageHead(String raw, String startLine, List<Field> fields) {
    /** A header line. The value has no white space around it. */
    public record Field(String name, String value) {
        @Override
        public String toString() {
            return name + ": " + value;
        }
    }

    public static MessageHead parse(String raw) {
        String[] lines = raw.split("\r\n");
        return new MessageHead(raw, lines[0], fields(lines, 1));
    }

    static List<Field> fields(String[] lines, int from) {
        List<Field> fields = new ArrayList<>();
        for (int i = from; i < lines.length; i++) {
            int colon = lines[i].indexOf(':');
            if (colon < 1) {
                throw new IllegalStateException("not a header line: <" + lines[i] + ">");
            }
            fields.add(new Field(
                    lines[i].substring(0, colon), lines[i].substring(colon + 1).trim()));
        }
        return List.copyOf(fields);
    }

    /** The status code of a response. */
    /** Whether the proxy sent the request by itself, to find out whether the endpoint works. Partners don't count such requests. */
    public boolean isCheck() {
        return first("User-Agent").equals(Optional.of("scrimp-health-check"));
    }

    public int status() {
        return Integer.parseInt(startLine.substring(9, 12));
    }

    public String method() {
        return startLine.substring(0, startLine.indexOf(' '));
    }

    public String target() {
        return startLine.substring(startLine.indexOf(' ') + 1, startLine.lastIndexOf(' '));
    }

    /** Values of all lines with this name, in order. */
    public List<String> all(String name) {
        return fields.stream()
                .filter(field -> field.name().equalsIgnoreCase(name))
                .map(Field::value)
                .toList();
    }

    public Optional<String> first(String name) {
        return all(name).stream().findFirst();
    }

    /** The value of a required line. */
    public String value(String name) {
        return first(name).orElseThrow(() -> new NoSuchElementException("no " + name + " in " + raw));
    }

    public boolean has(String name) {
        return first(name).isPresent();
    }

    /** All header lines in the form {@code Name: value}. */
    public List<String> lines() {
        return fields.stream().map(Field::toString).toList();
    }

    /** Whether a comma-separated field contains this element. */
    public boolean lists(String name, String element) {
        return all(name).stream()
                .flatMap(value -> List.of(value.split(",")).stream())
                .anyMatch(part -> part.trim().equalsIgnoreCase(element));
    }
}
