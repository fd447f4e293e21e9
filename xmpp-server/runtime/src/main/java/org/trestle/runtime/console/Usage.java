package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The arguments and options of a command, in manual page notation: {@code <address> [<token>] [--force] [--valid
 * MINUTES]}, {@code [--wait [TIME]]}, {@code <enable|disable>}, {@code <interface>…}. The parameters and their types
 * are parsed from this text, so help and behavior cannot differ.
 */
public record Usage(String text, List<Parameter> arguments, List<Parameter> options) {
    /** The option with which a command shows the secrets that it hides by default. */
    public static final String SHOW_SECRETS = "--show-secrets";

    private static final Pattern PART = Pattern.compile(
            "\\[(?<option>--[a-z-]+)( \\[?(?<value>[A-Z]+)]?)?]|(?<optional>\\[)?<(?<name>[^>]+)>(\\|<?[a-z]+>?)?]?(?<more>…)?");

    /** The type of a parameter's value. */
    public enum Type {
        TEXT,
        NUMBER,
        /** A duration, such as {@code 90s}, {@code 10m} or {@code 2h}. */
        TIME,
        /** The name of a file whose content the command reads. */
        FILE,
        SECRET,
        /** An option without a value. */
        FLAG;

        private static Type of(String name) {
            String word = name.toLowerCase(Locale.ROOT);
            if (word.endsWith("file") || word.endsWith("bundle") || word.equals("root")) {
                return FILE;
            }
            return switch (word) {
                case "password", "shared-secret", "token" -> SECRET;
                case "minutes", "epoch", "count" -> NUMBER;
                case "time" -> TIME;
                default -> TEXT;
            };
        }
    }

    /**
     * An argument or an option.
     *
     * @param name the name without brackets; an option's name begins with two hyphens
     * @param required for an option, whether the HTTP API requires it, because a terminal would prompt for it
     * @param choices the allowed values; empty if any value is allowed
     */
    public record Parameter(String name, Type type, boolean required, boolean repeated, List<String> choices) {
        static final OutputFields<Parameter> FIELDS =
                OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Parameter::name)
                        .with(
                                "type",
                                OutputSchema.TEXT,
                                parameter -> parameter.type().name().toLowerCase(Locale.ROOT))
                        .with("required", OutputSchema.FLAG, Parameter::required)
                        .with("repeated", OutputSchema.FLAG, Parameter::repeated)
                        .optional(
                                "words",
                                OutputSchema.list(OutputSchema.TEXT),
                                parameter -> parameter.choices().isEmpty() ? null : parameter.choices()));

        /**
         * Returns this parameter's field name in the HTTP API, normally its name without leading hyphens. A parameter
         * that is a choice of fixed words is named {@code value}. An option that names a file loses the suffix
         * ({@code --password-file} becomes {@code password}), because the API field holds the content itself.
         */
        public String field() {
            if (!choices.isEmpty()) {
                return "value";
            }
            return name.startsWith("--") ? fieldOf(name) : name;
        }

        /**
         * Returns the option with which a command line gives this token or password as a file, so that it does not appear in
         * the list of processes. Returns null for other parameters.
         */
        @Nullable
        String fileOption() {
            if (name.startsWith("ticket")) {
                return "--ticket-file";
            }
            return type == Type.SECRET ? "--" + field() + "-file" : null;
        }

        /** Normalizes the case of a value that matches one of the allowed words. */
        String normalize(String typed) {
            return choices.stream().filter(typed::equalsIgnoreCase).findFirst().orElse(typed);
        }

        /** Returns whether this is an option that names a file containing a secret. */
        public boolean isSecret() {
            return type == Type.FILE && name.matches("--(password|secret|token)-file");
        }
    }

    /** Returns the name of an option in the HTTP API and in the settings file. */
    public static String fieldOf(String option) {
        return option.replaceAll("^--|-file$", "");
    }

    public static Usage of(String text) {
        List<Parameter> arguments = new ArrayList<>();
        List<Parameter> options = new ArrayList<>();
        Matcher part = PART.matcher(text);
        while (part.find()) {
            String option = part.group("option");
            if (option != null) {
                String value = part.group("value");
                options.add(new Parameter(option, value == null ? Type.FLAG : Type.of(value), false, false, List.of()));
                continue;
            }
            String name = part.group("name");
            List<String> choices = name.contains("|") ? List.of(name.split("\\|")) : List.of();
            arguments.add(new Parameter(
                    name, Type.of(name), part.group("optional") == null, part.group("more") != null, choices));
        }
        return new Usage(text, List.copyOf(arguments), List.copyOf(options));
    }

    /**
     * Returns the name of the first missing required argument when only {@code given} arguments were supplied, or null
     * if none is missing.
     */
    @Nullable
    public String missing(int given) {
        if (given >= arguments.size() || !arguments.get(given).required()) {
            return null;
        }
        String word = Arrays.stream(text.split(" "))
                .filter(each -> each.startsWith("<"))
                .toList()
                .get(given);
        return word.startsWith("<attribute>") ? "CN:<name>" : word.replace("…", "");
    }

    /** Returns this usage with an option that is {@linkplain Parameter#required required}. */
    Usage requiring(String name) {
        Parameter option = Objects.requireNonNull(option(name), name);
        Parameter required = new Parameter(name, option.type(), true, false, List.of());
        return new Usage(
                text,
                arguments,
                options.stream()
                        .map(each -> each.equals(option) ? required : each)
                        .toList());
    }

    /** Returns whether a parameter names a user: it is written {@code <jid>}, {@code <link-or-jid>} or {@code [--option JID]}. */
    boolean namesUser(Parameter parameter) {
        return parameter.name().matches("(.*-)?jid") || text.contains("[" + parameter.name() + " JID]");
    }

    /** Returns whether the argument that names a user may be a domain or a link instead, as in {@code <jid>|<domain>}. */
    boolean acceptsDomain() {
        return text.contains("<jid>|<domain>") || text.contains("-or-jid>");
    }

    /** Returns the maximum number of arguments. */
    public int maxArguments() {
        return arguments.stream().anyMatch(Parameter::repeated) ? Integer.MAX_VALUE : arguments.size();
    }

    /** Normalizes the argument at this position. */
    String normalize(int index, String typed) {
        return index < arguments.size() ? arguments.get(index).normalize(typed) : typed;
    }

    /** Returns whether the option's value may be omitted. */
    boolean hasOptionalValue(String option) {
        return text.contains("[" + option + " [");
    }

    /** Returns the parameters that have a {@linkplain Parameter#fileOption file option}, in order, by that option. */
    Map<String, Parameter> byFileOption() {
        Map<String, Parameter> found = new LinkedHashMap<>();
        Stream.concat(arguments.stream(), options.stream())
                .forEach(each -> Stream.ofNullable(each.fileOption()).forEach(option -> found.put(option, each)));
        return found;
    }

    /** Returns the option with this name, or null. */
    @Nullable
    public Parameter option(String name) {
        return options.stream()
                .filter(option -> option.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}
