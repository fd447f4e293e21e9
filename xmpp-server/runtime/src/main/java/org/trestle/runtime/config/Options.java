package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.SecretLookalike;
import org.trestle.cluster.api.Placement;

/**
 * Reads individual configuration options. An error names the file, line, option, value and expected value. Each
 * subsystem uses this class to read its own options.
 */
public final class Options {
    private static final int MAX_LENGTH_SHOWN = 60;

    /** The values of these options never appear in messages. */
    private static final Set<String> SECRETS =
            Set.of("trestle.turn.users", "trestle.turn.keys", "trestle.bridge.secret", "trestle.connector.secrets");

    /** Some services put a webhook's credential into the host name. */
    private static final String WEBHOOK_URL = "trestle.alarms.webhook.url";

    private static final Set<String> NAMED_SECRETS = Set.of("trestle.turn.users", "trestle.connector.secrets");

    /** Matches the user name and password of a URL. */
    private static final Pattern URL_USER = Pattern.compile("://[^\"]*@");

    /** Matches the path and query of a URL. They are hidden because the full URL of a webhook is a credential. */
    private static final Pattern URL_PATH = Pattern.compile("(://[^/?\"\\s]+)[/?][^\"\\s]+");

    private final Config config;
    private final Config given;
    private final Config defaults;
    private final ChosenPorts chosenPorts;

    /** @param given the options that the file sets */
    Options(Config given, Config defaults) {
        this(given, defaults, new ChosenPorts());
    }

    private Options(Config given, Config defaults, ChosenPorts chosenPorts) {
        this.config = given.withFallback(defaults);
        this.given = given;
        this.defaults = defaults;
        this.chosenPorts = chosenPorts;
    }

    /** Returns the ports of the listeners whose option is 0. */
    public ChosenPorts chosenPorts() {
        return chosenPorts;
    }

    /** Returns these options with the chosen ports of a running program, so that a reload moves no listener. */
    public Options withChosenPortsOf(Options running) {
        return new Options(given, defaults, running.chosenPorts);
    }

    /** Returns the sorted names of all options. */
    public List<String> names() {
        return names("trestle", defaults.getObject("trestle")).sorted().toList();
    }

    private static Stream<String> names(String name, ConfigValue value) {
        return value instanceof ConfigObject section
                ? section.entrySet().stream().flatMap(each -> names(name + "." + each.getKey(), each.getValue()))
                : Stream.of(name);
    }

    /**
     * Returns a value in a form that does not depend on its spelling: the items of a list, the only item of another value, or no
     * item for null. It may contain a secret.
     */
    public List<String> canonical(String name) {
        return CanonicalValue.of(value(name), value(defaults, name));
    }

    public boolean isDefault(String name) {
        return canonical(name).equals(CanonicalValue.of(value(defaults, name), value(defaults, name)));
    }

    /** Returns the names of the options that have another value in {@code other}. */
    public List<String> changedIn(Options other) {
        return names().stream()
                .filter(name -> !canonical(name).equals(other.canonical(name)))
                .toList();
    }

    /** Returns a value as it can be written in a file, or nothing if it may contain a secret. */
    public Optional<String> shown(String name) {
        String text = value(name).render(ConfigRenderOptions.concise());
        boolean isSecret = SECRETS.contains(name)
                || name.equals(WEBHOOK_URL)
                || URL_USER.matcher(text).find()
                || URL_PATH.matcher(text).find();
        return isSecret && !isDefault(name) ? Optional.empty() : Optional.of(text);
    }

    /** Returns the options that the file sets, as written. Secrets are hidden, and URLs are cut after the host. */
    public Map<String, String> given() {
        Map<String, String> redacted = new TreeMap<>();
        given.entrySet()
                .forEach(option -> redacted.put(
                        option.getKey(),
                        SECRETS.contains(option.getKey())
                                ? "(not shown)"
                                : URL_PATH.matcher(render(option.getValue())).replaceAll("$1/…")));
        return redacted;
    }

    static boolean isSecret(String name) {
        return SECRETS.contains(name);
    }

    /** Formats a value as it is written in the file, without the credentials of a URL. */
    private static String render(ConfigValue value) {
        return URL_USER.matcher(value.render(ConfigRenderOptions.concise())).replaceAll("://…@");
    }

    /** Rejects every option in {@code given} that does not exist in {@code known}. */
    static void refuseUnknown(ConfigObject given, ConfigObject known, String path) throws ConfigurationException {
        for (var entry : given.entrySet()) {
            String name = path.isEmpty() ? entry.getKey() : path + "." + entry.getKey();
            ConfigValue expected = known.get(entry.getKey());
            if (expected == null) {
                List<String> suggestions = SpellingSuggestions.similar(entry.getKey(), known.keySet());
                String hint = suggestions.isEmpty()
                        ? "the options in this section are: "
                                + String.join(
                                        ", ", known.keySet().stream().sorted().toList())
                        : "did you mean " + SpellingSuggestions.alternatives(suggestions) + "?";
                throw new ConfigurationException(
                        where(entry.getValue().origin()) + "there is no option " + name + "; " + hint,
                        (path.isEmpty() ? "" : path + ".") + ConfigUtil.joinPath(entry.getKey()),
                        false);
            }
            if (expected instanceof ConfigObject section) {
                if (!(entry.getValue() instanceof ConfigObject inner)) {
                    throw invalid(name, entry.getValue(), "a section: " + name + " { … }");
                }
                refuseUnknown(inner, section, name);
            }
        }
    }

    public String text(String name) throws ConfigurationException {
        String text = read(name, "a string", () -> config.getString(name));
        if (text.isBlank()) {
            throw invalid(name, value(name), "a non-empty string");
        }
        refusePlaceholder(name, text);
        return text;
    }

    public @Nullable String textOrNull(String name) throws ConfigurationException {
        return isNull(name) ? null : text(name);
    }

    /** Returns the site label of this node, edge or call bridge, or an empty string if it has none. */
    public String site() throws ConfigurationException {
        String name = "trestle.site";
        String site = isNull(name)
                ? ""
                : read(name, "a string", () -> config.getString(name)).strip();
        if (!site.isEmpty() && !Placement.isSiteLabel(site)) {
            throw invalid(name, "null, or " + Placement.SITE_SYNTAX);
        }
        return site;
    }

    /** Returns a path. A relative path is resolved against the directory of the file that sets it. */
    public Path path(String name) throws ConfigurationException {
        Path path = read(
                name,
                "the name of a file, in ASCII where Java's locale is not UTF-8 (start it with LC_ALL=C.UTF-8)",
                () -> Path.of(config.getString(name)));
        String file = value(name).origin().filename();
        Path parent = file == null ? null : Path.of(file).toAbsolutePath().getParent();
        return (parent == null ? path.toAbsolutePath() : parent.resolve(path)).normalize();
    }

    public @Nullable Path pathOrNull(String name) throws ConfigurationException {
        return isNull(name) ? null : path(name);
    }

    /** Returns the port of a listener. For 0 it returns a free one, which is the same for every call. */
    public int listenPort(String name) throws ConfigurationException {
        return listenPort(name, "a port, 1 to 65535, or 0 for a free one");
    }

    /** Like {@link #listenPort(String)}, but returns 0 for null, which disables the listener. */
    public int optionalListenPort(String name) throws ConfigurationException {
        return isNull(name) ? 0 : listenPort(name, "a port, 1 to 65535, or null, or 0 for a free one");
    }

    private int listenPort(String name, String expected) throws ConfigurationException {
        int port = number(name, expected, 0, 65535);
        try {
            return port == 0 ? chosenPorts.of(name) : port;
        } catch (IOException failure) {
            throw invalid(name, value(name), "a fixed port, because choosing one has failed: " + failure.getMessage());
        }
    }

    /** Returns a port at which another program is reached. */
    public int portOr(String name, int other) throws ConfigurationException {
        return isNull(name) ? other : number(name, "a port, 1 to 65535, or null", 1, 65535);
    }

    public int count(String name, int min, int max) throws ConfigurationException {
        return number(name, "a number, " + min + " to " + max, min, max);
    }

    public int bytes(String name, int min, int max) throws ConfigurationException {
        String expected = "a size, " + min + " to " + max + " bytes, such as 64 KiB";
        long bytes = read(name, expected, () -> LenientValueParser.bytes(config.getString(name)));
        if (bytes < min || bytes > max) {
            throw invalid(name, value(name), expected);
        }
        return (int) bytes;
    }

    public Duration duration(String name, Duration min, Duration max) throws ConfigurationException {
        String expected =
                "a time with its unit, " + min.toMillis() + " ms to " + max.toMillis() + " ms, such as 500 ms or 2 s";
        Duration duration = read(name, expected, () -> LenientValueParser.duration(config.getString(name)));
        if (duration.compareTo(min) < 0 || duration.compareTo(max) > 0) {
            throw invalid(name, value(name), expected);
        }
        return duration;
    }

    /** Returns a number of bytes, which may be 0. */
    public long size(String name, long max) throws ConfigurationException {
        String expected = "a size, 0 to " + max + " bytes, such as 512 KiB";
        long bytes = read(name, expected, () -> LenientValueParser.bytes(config.getString(name)));
        if (bytes < 0 || bytes > max) {
            throw invalid(name, value(name), expected);
        }
        return bytes;
    }

    /** Returns the PEM files in the section {@code prefix}. A key and a certificate must be set together. */
    public NodeConfig.Tls keyAndCertificate(String prefix) throws ConfigurationException {
        NodeConfig.Tls tls = new NodeConfig.Tls(
                pathOrNull(prefix + "key"), pathOrNull(prefix + "certificate"), pathOrNull(prefix + "bundle"));
        if ((tls.key() == null) != (tls.certificate() == null)) {
            String missing = prefix + (tls.key() == null ? "key" : "certificate");
            String present = prefix + (tls.key() == null ? "certificate" : "key");
            throw invalid(present, missing + " as well: a key and a certificate must be set together");
        }
        return tls;
    }

    /** Returns the names of the options in a section, without the section's name. */
    Set<String> namesIn(String section) {
        return config.getObject(section).keySet();
    }

    public boolean flag(String name) throws ConfigurationException {
        return read(name, "true or false", () -> LenientValueParser.flag(config.getString(name)));
    }

    public <E extends Enum<E>> E choice(String name, Class<E> type) throws ConfigurationException {
        List<String> words = java.util.Arrays.stream(type.getEnumConstants())
                .map(constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .toList();
        String expected = SpellingSuggestions.alternatives(words);
        return read(
                name,
                expected,
                () -> Enum.valueOf(
                        type, config.getString(name).toUpperCase(Locale.ROOT).replace('-', '_')));
    }

    public <T> List<T> list(String name, String expected, Function<String, T> read) throws ConfigurationException {
        for (String item : this.<List<String>>read(name, expected, () -> config.getStringList(name))) {
            refusePlaceholder(name, item);
            refusePlaceholder(name, withoutName(item));
        }
        return this.<List<T>>read(
                name,
                expected,
                () -> config.getStringList(name).stream().map(read).toList());
    }

    /** An item can have the form name:password or name=secret. */
    private static String withoutName(String item) {
        return item.replaceFirst("^[^:=]*[:=]", "");
    }

    private void refusePlaceholder(String name, String text) throws ConfigurationException {
        SecretLookalike other = SECRETS.contains(name)
                ? SecretLookalike.of(text.strip().lines().findFirst().orElse(""))
                : null;
        if (other != null && other.isPlaceholder()) {
            throw invalid(name, "a secret, but found " + other.description());
        }
    }

    /** Returns a warning for each option with a secret that is the predictable output of a tool. It may be in use, so it is not refused. */
    public List<String> secretWarnings() {
        return SECRETS.stream()
                .sorted()
                .filter(name -> !isNull(name) && secretsIn(name).anyMatch(SecretLookalike::isGuessable))
                .map(
                        name -> where(value(name).origin()) + name
                                + " has a secret that looks like the output of a tool, so others can guess it; replace it with a random one")
                .toList();
    }

    private Stream<String> secretsIn(String name) {
        Object value = value(name).unwrapped();
        Stream<String> texts =
                (value instanceof List<?> items ? items.stream() : Stream.of(value)).map(String::valueOf);
        return NAMED_SECRETS.contains(name) ? texts.map(Options::withoutName) : texts;
    }

    public ConfigurationException invalid(String name, String expected) {
        return new ConfigurationException(describe(name, value(name), expected), name, true);
    }

    private int number(String name, String expected, int min, int max) throws ConfigurationException {
        double exact = read(name, expected, () -> config.getDouble(name));
        // Reject a thousands separator: 10.000 would be read as 10.
        if (config.getString(name).matches("\\d{1,3}\\.\\d{3}")) {
            throw new ConfigurationException(
                    where(value(name).origin()) + name + " = " + config.getString(name) + ", expected " + expected
                            + ", without a thousands separator",
                    name,
                    false);
        }
        int number = (int) exact;
        if (number != exact || number < min || number > max) {
            throw invalid(name, value(name), expected);
        }
        return number;
    }

    private <T> T read(String name, String expected, Supplier<T> reading) throws ConfigurationException {
        try {
            return reading.get();
        } catch (ConfigException | IllegalArgumentException unreadable) {
            throw invalid(name, value(name), expected);
        }
    }

    /**
     * Returns whether the option is null in any letter case. HOCON reads NULL and Null as text, which would silently
     * become a file or host name.
     */
    boolean isNull(String name) {
        return value(name).valueType() == ConfigValueType.NULL
                || (value(name).unwrapped() instanceof String text && text.equalsIgnoreCase("null"));
    }

    private ConfigValue value(String name) {
        return value(config, name);
    }

    private static ConfigValue value(Config config, String name) {
        ConfigValue value = config.root();
        for (String part : name.split("\\.", -1)) {
            value = java.util.Objects.requireNonNull(((ConfigObject) value).get(part), name);
        }
        return value;
    }

    private static ConfigurationException invalid(String name, ConfigValue value, String expected) {
        return new ConfigurationException(describe(name, value, expected), name, false);
    }

    private static String describe(String name, ConfigValue value, String expected) {
        if (SECRETS.contains(name)) {
            return where(value.origin()) + name + " (not shown), expected " + expected;
        }
        String shown = render(value);
        if (shown.length() > MAX_LENGTH_SHOWN) {
            shown = shown.substring(0, MAX_LENGTH_SHOWN) + "…";
        }
        return where(value.origin()) + name + " = " + shown + ", expected " + expected;
    }

    /** Returns a prefix for messages, such as "trestle.conf, line 7: ". */
    static String where(ConfigOrigin origin) {
        String file = origin.filename();
        if (file == null && origin.url() != null) {
            file = Path.of(URI.create(origin.url().toString()).getSchemeSpecificPart())
                    .getFileName()
                    .toString();
        }
        String line = origin.lineNumber() > 0 ? ", line " + origin.lineNumber() : "";
        return (file == null ? origin.description() : file + line) + ": ";
    }
}
