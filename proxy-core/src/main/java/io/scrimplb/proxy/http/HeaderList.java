package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;

/** An immutable copy of parsed headers. It decodes a header only when it is read, because most are never read. */
public final class HeaderList extends AbstractList<HttpHeader> implements RandomAccess {
    private final byte[] bytes;
    private final int[] nameStart;
    private final int[] nameEnd;
    private final int[] valueStart;
    private final int[] valueEnd;

    public HeaderList(HeaderLines lines) {
        nameStart = Arrays.copyOf(lines.nameStart, lines.count);
        nameEnd = Arrays.copyOf(lines.nameEnd, lines.count);
        valueStart = Arrays.copyOf(lines.valueStart, lines.count);
        valueEnd = Arrays.copyOf(lines.valueEnd, lines.count);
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

    private boolean hasName(int index, String name) {
        int start = nameStart[index];
        return nameEnd[index] - start == name.length()
                && (bytes[start] | 0x20) == (name.charAt(0) | 0x20)
                && text(start, nameEnd[index]).equalsIgnoreCase(name);
    }

    @Override
    public HttpHeader get(int index) {
        return new HttpHeader(text(nameStart[index], nameEnd[index]), text(valueStart[index], valueEnd[index]));
    }

    @Override
    public int size() {
        return nameStart.length;
    }

    private String text(int start, int end) {
        return new String(bytes, start, end - start, StandardCharsets.ISO_8859_1);
    }
}
