package io.scrimplb.io;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;

/** The JSON forms of the JDK's value types, where Jackson has none or where its own is too lenient. */
final class JsonScalars {
    static final Form<Instant, Long> EPOCH_MILLIS =
            new Form<>(Instant.class, Long.class, Instant::toEpochMilli, Instant::ofEpochMilli);

    private JsonScalars() {}

    static SimpleModule module() {
        SimpleModule module = new SimpleModule();
        new Form<>(Instant.class, String.class, Instant::toString, Instant::parse).addTo(module);
        new Form<>(Duration.class, Long.class, Duration::toMillis, Duration::ofMillis).addTo(module);
        new Form<>(byte[].class, String.class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode)
                .addTo(module);
        new Form<>(InetAddress.class, String.class, InetAddress::getHostAddress, JsonScalars::address).addTo(module);
        var finite = new Form<>(Double.class, Number.class, number -> number, JsonScalars::finite).deserializer();
        return module.addDeserializer(Double.class, finite)
                .addDeserializer(double.class, finite)
                .addAbstractTypeMapping(Set.class, LinkedHashSet.class);
    }

    /** Drops an IPv6 zone such as {@code %eth0}, because it names an interface of the sender. */
    private static InetAddress address(String text) {
        return IpLiteral.parse(text.replaceFirst("%.*", "")).orElseThrow(IllegalArgumentException::new);
    }

    private static double finite(Number number) {
        if (!Double.isFinite(number.doubleValue())) {
            throw new IllegalArgumentException("not finite");
        }
        return number.doubleValue();
    }

    /** Stores values of {@code type} as strings or numbers. */
    record Form<T, S>(Class<T> type, Class<S> stored, Function<T, S> writer, Function<S, T> reader) {
        void addTo(SimpleModule module) {
            module.addSerializer(type, serializer()).addDeserializer(type, deserializer());
        }

        JsonSerializer<T> serializer() {
            return new JsonSerializer<>() {
                @Override
                public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
                    provider.defaultSerializeValue(writer.apply(value), out);
                }
            };
        }

        JsonDeserializer<T> deserializer() {
            return new JsonDeserializer<>() {
                @Override
                public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                    return convert(context.readValue(parser, stored), context);
                }

                @Override
                public T getEmptyValue(DeserializationContext context) throws JsonMappingException {
                    return convert(stored.cast(stored == String.class ? "" : 0L), context);
                }
            };
        }

        private T convert(S value, DeserializationContext context) throws JsonMappingException {
            try {
                return reader.apply(value);
            } catch (IllegalArgumentException | DateTimeException e) {
                return context.reportInputMismatch(type, "invalid value");
            }
        }
    }
}
