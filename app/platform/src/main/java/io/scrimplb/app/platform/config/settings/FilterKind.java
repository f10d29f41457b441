package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.Setting.Trait;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Declares one kind of filter. {@link FilterSchema#KINDS} lists them all.
 *
 * @param key the key in an entry of {@code filters}
 * @param builder creates the filters from the key's value and the entry's {@code when}
 * @param everyday the keys, labels and flags that stand for such an entry
 */
record FilterKind<T>(
        Key<T> key,
        Role role,
        boolean needsHttp,
        BiFunction<T, Condition, List<? extends FilterSpec>> builder,
        List<EverydayKey> everyday) {
    /** The roles, in the order in which their everyday keys apply. */
    enum Role {
        /** Decides who may use the application. */
        ACCESS,
        ORDINARY,
        /** Decides where a request ends. Only the first match applies, so the everyday key follows {@code filters}. */
        FINAL
    }

    /** Declares an access filter whose key is also an everyday key, a label and a flag. */
    static <T> FilterKind<T> access(
            Key<T> key, Function<T, List<? extends AccessSpec>> builder, EverydayKey.Flag flag) {
        FilterKind<T> kind = access(key, builder, List.of());
        return new FilterKind<>(kind.key, kind.role, true, kind.builder, List.of(EverydayKey.same(kind.key, flag)));
    }

    /** Declares an access filter. Its {@link #key} is a protective copy, unless the given key is protective already. */
    static <T> FilterKind<T> access(
            Key<T> key, Function<T, List<? extends AccessSpec>> builder, List<EverydayKey> everyday) {
        Key<T> protective = key.protects() ? key : key.protective();
        return new FilterKind<>(protective, Role.ACCESS, true, (value, when) -> builder.apply(value), everyday);
    }

    static <T> FilterKind<T> ordinary(Key<T> key, Function<T, FilterSpec> builder, List<EverydayKey> everyday) {
        return new FilterKind<>(key, Role.ORDINARY, true, (value, when) -> List.of(builder.apply(value)), everyday);
    }

    static <T> FilterKind<T> last(Key<T> key, BiFunction<T, Condition, FilterSpec> builder, EverydayKey everyday) {
        return new FilterKind<>(key, Role.FINAL, true, builder.andThen(List::of), List.of(everyday));
    }

    /** Returns a copy that is also valid for the protocols tcp, tls and udp. */
    FilterKind<T> withoutHttp() {
        return new FilterKind<>(key, role, false, builder, everyday);
    }

    /** Returns the filters of this kind in an entry, without its conditions. */
    List<? extends FilterSpec> filters(Values entry, Condition when) {
        List<? extends FilterSpec> filters =
                entry.find(key).map(value -> builder.apply(value, when)).orElse(List.of());
        if (role != Role.ACCESS && filters.stream().anyMatch(AccessSpec.class::isInstance)) {
            throw new IllegalStateException(key.name() + " restricts access; declare it with FilterKind.access");
        }
        return filters;
    }

    /** Returns the everyday keys as settings. Like filters, they apply in addition to the defaults. */
    List<Setting<?>> settings() {
        Set<Trait> traits = EnumSet.of(Trait.PROTECTIVE);
        if (needsHttp) {
            traits.add(Trait.NEEDS_HTTP);
        }
        if (role == Role.FINAL) {
            traits.add(Trait.NO_DEFAULT);
        }
        return everyday.stream()
                .<Setting<?>>map(form -> Setting.additive(form.key(), traits))
                .toList();
    }
}
