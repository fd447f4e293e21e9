package org.trestle.runtime.config;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigIncluderURL;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigValue;
import java.io.File;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.runtime.config.HoconText.Slip;

/**
 * A value in a HOCON document that an operator has sent to a node. Such a document has no includes and no substitutions,
 * because they would read the node's files and environment, or fetch URLs.
 */
public final class HoconValue {
    /** The library needs a few hundred bytes of heap for each token, so the size of a document alone does not limit its cost. */
    private static final int MAX_TOKENS = 500_000;

    private static final Pattern TOKEN = Pattern.compile("[\\p{L}\\p{N}_]++|[^ ]");

    private static final List<Slip> SLIPS = List.of(
            new Slip("\\$\\{", "${…} is not available in this file; write the value, or { env = NAME } for a secret"),
            new Slip("\\+=", "+= is not available in this file; write the whole list"),
            new Slip("(?:\\.[^.\\n=:{,]*+){16}", "a name or value has too many dots; enclose it in double quotes"),
            new Slip("^\\h*+(?:;|--|/\\*|<!--)", "a comment must start with #"),
            new Slip(
                    "(?:(?:^|[=:,\\[{])\\h*+|\\.)['" + HoconText.TYPOGRAPHIC_QUOTES + "]",
                    "single or typographic quotation marks would be part of the name or value; use \""),
            new Slip(
                    "[\\p{L}\\p{N}]#(?=[\\s#]*+[{=:])",
                    "# starts a comment and would cut the name off; enclose the name in double quotes"));

    /** Matches from the end of a name to its value, unless that is a section. */
    private static final Pattern ASSIGNMENT = Pattern.compile(
            "(?<![\\s\\h#])[\\s\\h#]*+[=:][\\s\\h#]*+(?!\\{)(?=(?<value>[^\\n#,=:}\\]]*+)(?<comment>#?))");

    /** A noncharacter, which no text has. */
    private static final String TAG = "\uFDD0";

    private static final Comparator<Map.Entry<String, ConfigValue>> BY_LINE =
            Map.Entry.<String, ConfigValue>comparingByValue(
                            Comparator.comparingInt(each -> each.origin().lineNumber()))
                    .thenComparing(Map.Entry.comparingByKey());

    private final ConfigValue value;
    private final Map<String, HoconValue> members = new LinkedHashMap<>();
    private final List<HoconValue> items = new ArrayList<>();
    private final Written written;

    /** How a value was written, which the library forgets: its outline, and the start of a comment that follows it. */
    private record Written(String source, String comment) {
        static final Written UNKNOWN = new Written("", "");
    }

    private HoconValue(ConfigValue value, Written written) {
        this.value = value;
        this.written = written;
    }

    /**
     * Returns the root of a document. {@code name} is used only in messages. The library keeps only the last value of a name, so
     * each {@code name = value} is passed to it as {@code name.tag = value}, with a tag of its own.
     */
    public static HoconValue parse(String name, byte[] content) throws ConfigurationException {
        String text = HoconFile.decode(name, content);
        if (isTooLarge(text)) {
            throw new ConfigurationException(name + " has too many words and lines; split it into several files");
        }
        HoconText file = HoconText.check(name, text);
        file.refuse(SLIPS);
        Map<String, Written> tags = new HashMap<>();
        StringBuilder tagged = new StringBuilder();
        int copied = 0;
        for (Matcher next = ASSIGNMENT.matcher(file.outline()); next.find(); copied = next.start()) {
            String tag = TAG + next.start();
            int comment = next.start("comment");
            int commentEnd = next.group("comment").isEmpty() ? comment : Math.min(comment + 2, text.length());
            tags.put(tag, new Written(next.group("value"), text.substring(comment, commentEnd)));
            tagged.append(text, copied, next.start()).append(".\"" + tag + "\"");
        }
        ConfigParseOptions options =
                ConfigParseOptions.defaults().setSyntax(ConfigSyntax.CONF).setIncluder(new RefusingIncluder());
        try {
            return of(
                    ConfigFactory.parseString(tagged + text.substring(copied), options)
                            .root(),
                    Written.UNKNOWN,
                    tags,
                    file);
        } catch (ConfigException.Generic include) {
            throw new ConfigurationException(name + " cannot include other files; copy their text into it");
        } catch (ConfigException invalid) {
            throw file.unreadable(invalid);
        }
    }

    /** Removes the tags, and refuses contradictory values. Another encoding is harmless in comments, but not in names and values. */
    private static HoconValue of(ConfigValue value, Written written, Map<String, Written> tags, HoconText file)
            throws ConfigurationException {
        HoconValue result = new HoconValue(value, written);
        if (value instanceof ConfigList list) {
            for (ConfigValue item : list) {
                result.items.add(of(item, Written.UNKNOWN, tags, file));
            }
        } else if (value instanceof ConfigObject section) {
            // The library's entrySet() hashes every value with all that it contains.
            List<Map.Entry<String, ConfigValue>> members = new ArrayList<>();
            section.keySet().forEach(key -> members.add(Map.entry(key, section.get(key))));
            members.sort(BY_LINE);
            for (Map.Entry<String, ConfigValue> member : members) {
                String key = member.getKey();
                HoconValue inner = of(member.getValue(), tags.getOrDefault(key, Written.UNKNOWN), tags, file);
                inner.requireDecoded(key, file);
                result.members.put(key, inner);
            }
            if (!Collections.disjoint(tags.keySet(), section.keySet())) {
                return result.onlyValue(tags.keySet(), file);
            }
        }
        result.requireDecoded(result.text(), file);
        return result;
    }

    private HoconValue onlyValue(Set<String> tags, HoconText file) throws ConfigurationException {
        Map.Entry<String, HoconValue> first = members.entrySet().iterator().next();
        for (Map.Entry<String, HoconValue> other : members.entrySet()) {
            boolean contradicts = tags.contains(first.getKey()) != tags.contains(other.getKey())
                    || (tags.contains(first.getKey())
                            && !first.getValue()
                                    .content()
                                    .equals(other.getValue().content()));
            if (contradicts) {
                throw file.mistake(
                        other.getValue().line(),
                        "line " + first.getValue().line()
                                + " has another value for the same setting; remove one of them, or rename a block that was copied");
            }
        }
        return first.getValue();
    }

    private List<Object> content() {
        return List.of(text(), isList(), items.stream().map(HoconValue::text).toList());
    }

    private void requireDecoded(String text, HoconText file) throws ConfigurationException {
        if (!TextDecoder.isFullyDecoded(text)) {
            throw file.mistake(line(), "a character is not in UTF-8; " + TextDecoder.ADVICE);
        }
    }

    public static boolean isTooLarge(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length > HoconFile.MAX_FILE_BYTES
                || TOKEN.matcher(text).results().limit(MAX_TOKENS + 1).count() > MAX_TOKENS;
    }

    public int line() {
        return value.origin().lineNumber();
    }

    public boolean isSection() {
        return value instanceof ConfigObject;
    }

    public boolean isList() {
        return value instanceof ConfigList;
    }

    /** Returns the members of a section in the order of their lines. Other values have none. */
    public Map<String, HoconValue> members() {
        return new LinkedHashMap<>(members);
    }

    /** Returns the items of a list. Other values have none. */
    public List<HoconValue> items() {
        return List.copyOf(items);
    }

    /** Returns a text, flag or number as it was written, with any leading zeros. It is empty for other values, and for null. */
    public String text() {
        return switch (value.valueType()) {
            case OBJECT, LIST, NULL -> "";
            case STRING, BOOLEAN -> value.unwrapped().toString();
            case NUMBER -> value.atKey("value").getString("value");
        };
    }

    /**
     * Returns why {@link #text} may lack characters that its author has written, or null.
     *
     * @param prose whether the value may consist of any words, as a title does
     */
    public @Nullable String ambiguity(boolean prose) {
        // These are the cases of C# developers, Room #1, and The "A" team.
        boolean touchesComment = !written.comment.isEmpty() && written.source.matches(".*[^\"\\s]");
        boolean precedesHashtag =
                written.comment.matches("#[\\p{L}\\p{N}]") && written.source.matches("[^\"]*[^\"\\s] ");
        if (touchesComment || (prose && precedesHashtag)) {
            return "a comment starts at # or // and would cut the text off; enclose the text in double quotes";
        }
        return prose && written.source.matches("[^\"]+ \"[\\p{L}\\p{N} ]+\".*")
                ? "the quotation marks would be lost; enclose the whole text in double quotes, and write \\\" inside it"
                : null;
    }

    private static final class RefusingIncluder extends IgnoringIncluder {
        @Override
        public ConfigObject include(ConfigIncludeContext context, String name) {
            throw new ConfigException.Generic("includes are not allowed");
        }
    }

    /** Treats every include as empty. The library would itself load each kind that is not implemented here. */
    static class IgnoringIncluder
            implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {
        @Override
        public ConfigIncluder withFallback(ConfigIncluder fallback) {
            return this;
        }

        @Override
        public ConfigObject include(ConfigIncludeContext context, String name) {
            return ConfigFactory.empty().root();
        }

        @Override
        public ConfigObject includeFile(ConfigIncludeContext context, File file) {
            return include(context, file.toString());
        }

        @Override
        public ConfigObject includeURL(ConfigIncludeContext context, URL url) {
            return include(context, url.toString());
        }

        @Override
        public ConfigObject includeResources(ConfigIncludeContext context, String name) {
            return include(context, name);
        }
    }
}
