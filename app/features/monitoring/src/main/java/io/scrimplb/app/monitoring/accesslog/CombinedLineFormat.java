package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.telemetry.AccessRecord;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes the Combined Log Format: {@code client - - [time] "method path proto" status bytes "referer" "user agent"}.
 * The {@code bytes} field includes the response headers.
 *
 * <p>Quotes, backslashes, control characters and non-ASCII bytes are escaped as {@code \xHH}, as in nginx. Escaping
 * keeps clients from forging log lines.
 */
final class CombinedLineFormat implements LineFormat {
    private static final char[] HEX = "0123456789ABCDEF".toCharArray();
    private static final boolean[] PLAIN = new boolean[0x7f];

    static {
        for (char c = ' '; c < PLAIN.length; c++) {
            PLAIN[c] = c != '"' && c != '\\';
        }
    }

    private final TimestampFormat time =
            new TimestampFormat(DateTimeFormatter.ofPattern("dd/MMM/yyyy:", Locale.ENGLISH));

    @Override
    public void write(AccessRecord accessRecord, LineBuffer line) {
        line.put(IpLiteral.toText(accessRecord.clientAddress()));
        line.put(" - - [");
        time.write(accessRecord.startMillis(), line);
        line.put(" +0000] \"");
        if (accessRecord.method() == null) {
            line.put('-');
        } else {
            writeText(accessRecord.method(), line);
            line.put(' ');
            writeText(accessRecord.path(), line);
            line.put(' ');
            writeText(accessRecord.protocol(), line);
        }
        line.put("\" ");
        line.putNumber(accessRecord.status());
        line.put(' ');
        line.putNumber(accessRecord.bytesOut());
        line.put(" \"");
        writeText(accessRecord.referer(), line);
        line.put("\" \"");
        writeText(accessRecord.userAgent(), line);
        line.put("\"\n");
    }

    private static void writeText(@Nullable String text, LineBuffer line) {
        if (text == null || text.isEmpty()) {
            line.put('-');
            return;
        }
        for (int i = line.putPlain(text, 0, PLAIN); i < text.length(); i = line.putPlain(text, i + 1, PLAIN)) {
            char c = text.charAt(i);
            if (c >= 0x100) {
                writeHex(c >> 8, line);
            }
            writeHex(c & 0xff, line);
        }
    }

    private static void writeHex(int octet, LineBuffer line) {
        line.put("\\x");
        line.put(HEX[octet >> 4]);
        line.put(HEX[octet & 0xf]);
    }
}
