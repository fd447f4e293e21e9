package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/**
 * Writes generated options into a configuration file that an operator may have edited. Comments, includes and other options stay
 * as they are. A comment holds a checksum of each generated value, by which a later run recognizes the values that were edited.
 */
public final class ConfigMerger {
    private static final String CHECKSUMS = "# Checksums of the generated values: ";
    private static final Pattern CHECKSUM_LINE = Pattern.compile("(?m)^" + CHECKSUMS + "(.*)\n?");
    private static final String SITE = "trestle.site";
    private static final int CHECKSUM_LENGTH = 8;

    /** The library needs a few hundred bytes of heap for each token, so the size of a file alone does not limit its cost. */
    private static final int MAX_TOKENS = 20_000;

    private static final Pattern TOKEN = Pattern.compile("[\\p{L}\\p{N}_]++|[^ ]");

    private final String text;
    private final Map<String, ConfigValue> values;

    /** By the last part of each name. It is null for a file without checksums, in which any value may have been edited. */
    private final @Nullable Map<String, String> checksums;

    /**
     * The merged file.
     *
     * @param kept the operator's options that the command does not generate
     * @param overriding the generated options for which the operator's value stays
     * @param replaced the options whose earlier value may have been the operator's, and is now a comment
     */
    public record Result(String text, List<String> kept, List<String> overriding, List<String> replaced) {}

    private ConfigMerger(String text) {
        Matcher line = CHECKSUM_LINE.matcher(text);
        checksums = line.find()
                ? Arrays.stream(line.group(1).split(" ", -1))
                        .map(pair -> pair.split(":", 2))
                        .filter(pair -> pair.length == 2)
                        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, second) -> first))
                : null;
        this.text = line.replaceAll("");
        values = values(text);
    }

    /** Returns the merger for a file that does not exist yet. */
    public static ConfigMerger empty() {
        return new ConfigMerger("");
    }

    /** Parses an existing file. {@code name} is used only in messages. */
    public static ConfigMerger of(String name, byte[] content) throws ConfigurationException {
        String text = HoconFile.decode(name, content);
        HoconText checked = HoconText.check(name, text);
        if (TOKEN.matcher(checked.outline()).results().limit(MAX_TOKENS + 1).count() > MAX_TOKENS) {
            throw new ConfigurationException(name + " has too many words and lines");
        }
        try {
            return new ConfigMerger(text);
        } catch (ConfigException invalid) {
            throw checked.unreadable(invalid);
        }
    }

    /**
     * Returns the items of a list in the existing file, or the only item of another value. It is empty if the file lacks the option,
     * and null if the value comes from outside the file.
     */
    public @Nullable List<String> existing(String option) {
        ConfigValue value = values.get(option);
        try {
            if (render(value).contains("${")) {
                value = parse(text)
                        .resolve(ConfigResolveOptions.noSystem().setAllowUnresolved(true))
                        .getValue(option);
            }
            if (value instanceof ConfigList list) {
                return list.unwrapped().stream().map(String::valueOf).toList();
            }
            return value == null || value.unwrapped() == null ? List.of() : List.of(String.valueOf(value.unwrapped()));
        } catch (ConfigException fromEnvironment) {
            return null;
        }
    }

    /**
     * Merges the generated options into the file.
     *
     * @param generated the text of a new file
     * @param requested the options that follow from the command's arguments, and therefore replace even an edited value
     */
    public Result merge(String generated, Set<String> requested) throws ConfigurationException {
        Map<String, ConfigValue> fresh = values(generated);
        Map<String, String> nextChecksums = new TreeMap<>();
        List<String> kept = new ArrayList<>();
        List<String> overriding = new ArrayList<>();
        List<String> replaced = new ArrayList<>();
        StringBuilder comments = new StringBuilder();
        HoconEditor editor = new HoconEditor(text.isBlank() ? generated : text);
        Map<String, String> expected = new TreeMap<>();
        Set<String> names = new TreeSet<>(values.keySet());
        names.addAll(fresh.keySet());
        for (String name : names) {
            String before = render(values.get(name));
            String after = render(fresh.get(name));
            boolean isGenerated = checksums != null && checksum(before).equals(checksums.get(key(name)));
            boolean mayBeEdited = !before.isEmpty() && !isGenerated && !before.equals(after);
            if (mayBeEdited && (after.isEmpty() || (checksums != null && !requested.contains(name)))) {
                (after.isEmpty() ? kept : overriding).add(name);
                expected.put(name, before);
                continue;
            }
            // The cluster has the secrets that an earlier release has written, so they need no copy.
            if (mayBeEdited && (checksums != null || !Options.isSecret(name) || before.contains("${"))) {
                replaced.add(name);
                comments.append("# Replaced: ")
                        .append(name)
                        .append(" = ")
                        .append(before.replace('\n', ' '))
                        .append('\n');
            }
            // A substitution can come from the operator +=, which must not stay.
            if (after.isEmpty() || before.contains("${")) {
                editor.remove(name);
            }
            if (after.isEmpty()) {
                continue;
            }
            if (!text.isBlank() && !after.equals(before)) {
                editor.set(name, after);
            }
            expected.put(name, after);
            // A site that the operator has chosen counts as an edit, so that it outlasts a run without that argument.
            if (!(name.equals(SITE) && requested.contains(SITE))) {
                nextChecksums.put(key(name), checksum(after));
            }
        }
        String merged = withChecksums(editor.text().stripTrailing() + "\n" + comments, nextChecksums);
        verify(merged, expected);
        return new Result(merged, kept, overriding, replaced);
    }

    /** Puts the checksums below an initial comment line, or else first. */
    private static String withChecksums(String text, Map<String, String> checksums) {
        int at = text.startsWith("#") ? text.indexOf('\n') + 1 : 0;
        return text.substring(0, at)
                + checksums.entrySet().stream()
                        .map(each -> each.getKey() + ":" + each.getValue())
                        .collect(Collectors.joining(" ", CHECKSUMS, "\n"))
                + text.substring(at);
    }

    /** The library's editor does not support every layout, so the result is parsed again. */
    private static void verify(String merged, Map<String, String> expected) throws ConfigurationException {
        Map<String, String> found = new TreeMap<>();
        try {
            values(merged).forEach((name, value) -> found.put(name, render(value)));
        } catch (ConfigException damaged) {
            found.clear();
        }
        if (!found.equals(expected)) {
            throw new ConfigurationException("its layout cannot be preserved");
        }
    }

    /** Reads neither included files nor the environment, because those of the program's host are meant. */
    private static Config parse(String text) {
        return ConfigFactory.parseString(text, ConfigParseOptions.defaults().setIncluder(new IgnoringIncluder()));
    }

    private static Map<String, ConfigValue> values(String text) {
        Map<String, ConfigValue> values = new TreeMap<>();
        collect("", parse(text).root(), values);
        return values;
    }

    private static void collect(String prefix, ConfigObject section, Map<String, ConfigValue> values) {
        section.forEach((key, value) -> {
            if (value instanceof ConfigObject inner) {
                collect(prefix + key + ".", inner, values);
            } else {
                values.put(prefix + key, value);
            }
        });
    }

    private static String render(@Nullable ConfigValue value) {
        return value == null ? "" : value.render(ConfigRenderOptions.concise());
    }

    private static String key(String option) {
        return option.substring(option.lastIndexOf('.') + 1);
    }

    private static String checksum(String value) {
        return Digests.sha256Hex(value).substring(0, CHECKSUM_LENGTH);
    }
}
