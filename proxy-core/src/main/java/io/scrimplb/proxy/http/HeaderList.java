package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** An immutable copy of parsed headers. It decodes a header only when it is read, because most are never read. */
public final class HeaderList extends AbstractList<HttpHeader> implements RandomAccess {
    private final byte[] bytes;
    private final int[] nameStart;
    private final int[] nameEnd;
    private final int[] valueStart;
    private final int[] valueEnd;
    private final int size;

    public HeaderList(HeaderLines lines) {
        this(lines, line -> true);
    }

    /** Copies the lines whose indexes match the predicate. */
    public HeaderList(HeaderLines lines, IntPredicate wanted) {
        nameStart = new int[lines.count];
        nameEnd = new int[lines.count];
        valueStart = new int[lines.count];
        valueEnd = new int[lines.count];
        int count = 0;
        for (int line = 0; line < lines.count; line++) {
            if (wanted.test(line)) {
                nameStart[count] = lines.nameStart[line];
                nameEnd[count] = lines.nameEnd[line];
                valueStart[count] = lines.valueStart[line];
                valueEnd[count++] = lines.valueEnd[line];
            }
        }
        size = count;
        int length = 0;
        for (int end : valueEnd) {
            length = Math.max(length, end);
        }
        bytes = Arrays.copyOf(lines.bytes, length);
    }

    /** Returns the index of the next header with the given name, ignoring case, or -1 if there is none. */
    public static int find(List<HttpHeader> headers, String name, int from) {
        for (int i = from; i < headers.size(); i++) {
            if (headers instanceof HeaderList list
                    ? list.hasName(i, name)
                    : headers.get(i).is(name)) {
                return i;
            }
        }
        return -1;
    }

    /** Returns all values of a header joined by commas, or null if it is absent. */
    public static @Nullable String joined(List<HttpHeader> headers, String name) {
        String all = null;
        for (int i = find(headers, name, 0); i >= 0; i = find(headers, name, i + 1)) {
            String value = headers instanceof HeaderList list
                    ? list.text(list.valueStart[i], list.valueEnd[i])
                    : headers.get(i).value();
            all = all == null ? value : all + ", " + value;
        }
        return all;
    }

    private boolean hasName(int index, String name) {
        int start = nameStart[index];
        return nameEnd[index] - start == name.length()
                && (bytes[start] | 0x20) == (name.charAt(0) | 0x20)
                && text(start, nameEnd[index]).equalsIgnoreCase(name);
    }

    @Override
    public HttpHeader get(int index) {
        Objects.checkIndex(index, size);
        return new HttpHeader(text(nameStart[index], nameEnd[index]), text(valueStart[index], valueEnd[index]));
    }

    @Override
    public int size() {
        return size;
    }

    private String text(int start, int end) {
        return new String(bytes, start, end - start, StandardCharsets.ISO_8859_1);
    }
}
