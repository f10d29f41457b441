package io.scrimplb.app.platform.cli;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Stack;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/**
 * Defines commands for the command-line parser. The definitions are built in code, because reading annotations would
 * more than double a command's startup time.
 *
 * <p>Implement picocli's interfaces with classes, not lambdas. They are compiled for Java 5, and Java 17 omits such an
 * interface and all its implementations from the class data archive if a lambda implements it.
 */
public final class CommandSpecs {
    private CommandSpecs() {}

    /**
     * Creates a command that has a {@code --help} flag. Add the other options next, and then set the action with {@link
     * #setAction}.
     *
     * @param description the help text. Only its first line appears in the list of commands
     */
    public static CommandSpec create(String name, String description, String... footer) {
        CommandSpec spec = CommandSpec.wrapWithoutInspection(new Action()).name(name);
        spec.usageMessage().description(description.split("\n", -1)).footer(footer);
        spec.addOption(OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Shows this help")
                .build());
        return spec;
    }

    /** Sets the action of a command, and returns the command. The action returns the exit code. */
    public static CommandSpec setAction(CommandSpec spec, Callable<Integer> action) {
        ((Action) spec.userObject()).body = action;
        return spec;
    }

    /**
     * A placeholder for a command's action. picocli needs an action object when the command is created, but the real
     * action is supplied later, by {@code runs}. This object then delegates to it.
     */
    private static final class Action implements Callable<Integer> {
        private @Nullable Callable<Integer> body;

        @Override
        public Integer call() throws Exception {
            return Objects.requireNonNull(body).call();
        }
    }

    /**
     * Creates a command that only groups subcommands, such as {@code scrimp config}.
     *
     * @param advice the error message shown if the subcommand is missing
     */
    public static CommandSpec group(String name, String description, String advice, String... footer) {
        CommandSpec spec = create(name, description, footer);
        spec.usageMessage().synopsisSubcommandLabel("COMMAND");
        return setAction(spec, () -> {
            throw new ParameterException(spec.commandLine(), advice);
        });
    }

    /** Turns an {@link IllegalArgumentException} of the parser into a usage error. */
    public static <T> ITypeConverter<T> checked(Function<String, T> parser) {
        return new ITypeConverter<>() {
            @Override
            public T convert(String text) {
                try {
                    return parser.apply(text);
                } catch (IllegalArgumentException bad) {
                    throw new TypeConversionException(oneLine(bad));
                }
            }
        };
    }

    /** Returns the exception's message as a single line, or its class name if it has no message. */
    public static String oneLine(Throwable failure) {
        String message = failure.getMessage();
        return message == null
                ? failure.getClass().getSimpleName()
                : message.replaceAll("\\s*\\R\\s*", " ").strip();
    }

    /** Adds an option without a value. The returned supplier reports whether the option was given. */
    public static BooleanSupplier flag(CommandSpec spec, String description, String... names) {
        OptionSpec option = OptionSpec.builder(names).description(description).build();
        spec.addOption(option);
        return () -> Boolean.TRUE.equals(option.getValue());
    }

    /** Adds an option that accepts any text, and returns a supplier of its value. */
    public static Supplier<Optional<String>> option(
            CommandSpec spec, String label, String description, String... names) {
        return option(spec, label, description, text -> text, names);
    }

    /**
     * Adds an option and returns a supplier of its parsed value.
     *
     * @param parser parses the value; throws {@link IllegalArgumentException} to report a usage error
     */
    public static <T> Supplier<Optional<T>> option(
            CommandSpec spec, String label, String description, Function<String, T> parser, String... names) {
        OptionSpec option = add(spec, OptionSpec.builder(names).type(Object.class), label, description, parser);
        return () -> value(option);
    }

    /**
     * Adds an option whose value may be omitted, as in {@code --cache[=TIME]}, and returns a supplier of the value.
     *
     * @param implied the value if none is given
     * @param isValue tells whether the word after the option is its value, and not another argument. It is not asked
     *     about a value that follows an equals sign
     */
    public static Supplier<Optional<String>> optionalValue(
            CommandSpec spec,
            String name,
            String label,
            String description,
            String implied,
            Predicate<String> isValue) {
        OptionSpec.Builder builder = OptionSpec.builder(name)
                .type(String.class)
                .arity("0..1")
                .preprocessor(new IParameterPreprocessor() {
                    @Override
                    public boolean preprocess(
                            Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
                        if (!"=".equals(info.get("separator")) && (words.isEmpty() || !isValue.test(words.peek()))) {
                            words.push(implied);
                        }
                        return false;
                    }
                });
        OptionSpec option = add(spec, builder, label, description, text -> text);
        return () -> value(option);
    }

    /**
     * Adds an option that may be given several times, and returns a supplier of its parsed values.
     *
     * @param parser parses one value; throws {@link IllegalArgumentException} to report a usage error
     */
    public static <T> Supplier<List<T>> repeatable(
            CommandSpec spec, String label, String description, Function<String, T> parser, String... names) {
        OptionSpec.Builder list = OptionSpec.builder(names).type(List.class).auxiliaryTypes(Object.class);
        OptionSpec option = add(spec, list, label, description, parser);
        return () -> Objects.requireNonNullElse(option.getValue(), List.of());
    }

    /** Returns the value of an option, or empty if it was not given. */
    public static <T> Optional<T> value(OptionSpec option) {
        return Optional.ofNullable(option.getValue());
    }

    /** Adds a required positional argument and returns a supplier of its value. */
    public static Supplier<String> argument(CommandSpec spec, String label, String description) {
        return positional(spec, label, true, description)::getValue;
    }

    /** Like {@link #argument}, for an argument that may be omitted. It must be added last. */
    public static Supplier<Optional<String>> optionalArgument(CommandSpec spec, String label, String description) {
        PositionalParamSpec argument = positional(spec, label, false, description);
        return () -> Optional.ofNullable(argument.getValue());
    }

    private static PositionalParamSpec positional(
            CommandSpec spec, String label, boolean required, String description) {
        PositionalParamSpec argument = PositionalParamSpec.builder()
                .paramLabel(label)
                .index(Integer.toString(spec.positionalParameters().size()))
                .arity(required ? "1" : "0..1")
                .required(required)
                .type(String.class)
                .description(description)
                .build();
        spec.addPositional(argument);
        return argument;
    }

    /** Adds an option whose value is validated by a parser but kept as a string. */
    public static OptionSpec text(
            CommandSpec spec, String flag, String label, String description, Function<String, ?> parser) {
        return add(spec, OptionSpec.builder(flag).type(String.class), label, description, text -> {
            Object unused = parser.apply(text);
            return text;
        });
    }

    private static OptionSpec add(
            CommandSpec spec,
            OptionSpec.Builder builder,
            String label,
            String description,
            Function<String, ?> parser) {
        OptionSpec option = builder.paramLabel(label)
                .converters(checked(parser))
                .description(description)
                .build();
        spec.addOption(option);
        return option;
    }

    /**
     * Call this from a command's action to check its flags.
     *
     * @throws ParameterException if {@code flag} was given together with one of {@code others}
     */
    public static void refuseTogether(CommandSpec spec, String flag, String... others) {
        var given = spec.commandLine().getParseResult();
        for (String other : others) {
            if (given.hasMatchedOption(flag) && given.hasMatchedOption(other)) {
                throw new ParameterException(spec.commandLine(), flag + " and " + other + " cannot be used together");
            }
        }
    }
}
