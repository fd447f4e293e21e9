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
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.TextDecoder;

/**
 * A value in a HOCON document that an operator has sent to a node. Such a document has no includes and no substitutions,
 * because they would read the node's files and environment, or fetch URLs.
 */
public final class HoconValue {
    /** The library needs a few hundred bytes of heap for each token, so the size of a document alone does not limit its cost. */
    private static final int MAX_TOKENS = 500_000;

    private static final Pattern TOKEN = Pattern.compile("[\\p{L}\\p{N}_]++|[^ ]");

    private final ConfigValue value;

    private final HoconAssignment written;

    private HoconValue(ConfigValue value, HoconAssignment written) {
        this.written = written;
        this.value = value;
    }

    /** Returns the root of a document. {@code name} is used only in messages. */
    public static HoconValue parse(String name, byte[] content) throws ConfigurationException {
        String text = HoconFile.decode(name, content);
        if (isTooLarge(text)) {
            throw new ConfigurationException(name + " has too many words and lines; split it into several files");
        }
        HoconAssignment written;
        try {
            written = HoconSyntaxCheck.checkSelfContained(text);
        } catch (HoconSyntaxCheck.SyntaxError mistake) {
            throw new ConfigurationException(name + ", line " + mistake.line + ": " + mistake.getMessage());
        }
        try {
            ConfigParseOptions options =
                    ConfigParseOptions.defaults().setSyntax(ConfigSyntax.CONF).setIncluder(new RefusingIncluder());
            HoconValue root =
                    new HoconValue(ConfigFactory.parseString(text, options).root(), written);
            if (!TextDecoder.isFullyDecoded(text)) {
                root.requireDecoded(name, "");
            }
            return root;
        } catch (ConfigException invalid) {
            // The library's message is omitted, because it quotes text that may be a secret.
            throw new ConfigurationException(name
                    + (invalid.origin() == null
                            ? ""
                            : ", line " + invalid.origin().lineNumber())
                    + ": expected name = value, where the value is one text, list or section");
        }
    }

    public static boolean isTooLarge(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length > HoconFile.MAX_FILE_BYTES
                || TOKEN.matcher(text).results().limit(MAX_TOKENS + 1).count() > MAX_TOKENS;
    }

    /** Another encoding is harmless in comments, so only names and values are checked. */
    private void requireDecoded(String file, String name) throws ConfigurationException {
        if (!TextDecoder.isFullyDecoded(name + text())) {
            throw new ConfigurationException(
                    file + ", line " + line() + ": a character is not in UTF-8; " + TextDecoder.ADVICE);
        }
        for (Map.Entry<String, HoconValue> member : members().entrySet()) {
            member.getValue().requireDecoded(file, member.getKey());
        }
        for (HoconValue item : items()) {
            item.requireDecoded(file, "");
        }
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
        Map<String, HoconValue> members = new LinkedHashMap<>();
        if (value instanceof ConfigObject section) {
            section.entrySet().stream()
                    .sorted(Map.Entry.<String, ConfigValue>comparingByValue(Comparator.comparingInt(
                                    each -> each.origin().lineNumber()))
                            .thenComparing(Map.Entry.comparingByKey()))
                    .forEach(member -> members.put(
                            member.getKey(), new HoconValue(member.getValue(), written.member(member.getKey()))));
        }
        return members;
    }

    /** Returns the items of a list. Other values have none. */
    public List<HoconValue> items() {
        return value instanceof ConfigList list
                ? list.stream()
                        .map(item -> new HoconValue(item, new HoconAssignment()))
                        .toList()
                : List.of();
    }

    /** Returns a text, flag or number as it was written, with any leading zeros. It is empty for other values, and for null. */
    public String text() {
        return isSection() || isList() || value.unwrapped() == null
                ? ""
                : value.atKey("value").getString("value");
    }

    /**
     * Returns why {@link #text} may lack characters that its author has written, or null.
     *
     * @param prose whether the value may consist of any words, as a title does
     */
    public @Nullable String ambiguity(boolean prose) {
        if (written.touchesComment() || (prose && written.precedesHashtag())) {
            return "a comment starts at # or // and would cut the text off; enclose the text in double quotes";
        }
        return prose && written.hasInnerQuotes()
                ? "the quotation marks would be lost; enclose the whole text in double quotes, and write \\\" inside it"
                : null;
    }

    /** Refuses an include that the syntax check has missed. */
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
