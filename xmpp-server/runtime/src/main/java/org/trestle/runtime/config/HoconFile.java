package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigOriginFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.trestle.base.text.TextDecoder;

/**
 * Parses a hand-written HOCON file and the files that it includes, and reports mistakes with their line numbers. The
 * files are decoded here, because the HOCON library understands only UTF-8 and line feeds.
 */
final class HoconFile {
    static final int MAX_FILE_BYTES = 4 << 20;
    private static final int MAX_INCLUDE_DEPTH = 16;
    private static final Pattern LINE_END = Pattern.compile("(?<!\r)\r++\n|[\r\u0085\u2028\u2029]");

    /**
     * The names of the configuration files that have been read. They are tracked here because the HOCON library records
     * a file name only as free text in a value's origin.
     */
    private final Set<String> fileNames = new HashSet<>();

    private HoconFile() {}

    static Config parse(Path file) throws ConfigurationException {
        HoconFile parser = new HoconFile();
        try {
            ConfigObject root = parser.read(file, 0).toConfig().resolve().root();
            return ((ConfigObject) parser.checked("", root)).toConfig();
        } catch (IncludeFailure failure) {
            throw new ConfigurationException(String.valueOf(failure.getMessage()));
        } catch (ConfigException.UnresolvedSubstitution unresolved) {
            throw new ConfigurationException(parser.where(unresolved)
                    + "the name in ${…} is neither an environment variable nor another option; define it, or write "
                    + "${?…} if it is optional");
        } catch (ConfigException invalid) {
            throw new ConfigurationException(parser.where(invalid) + HoconText.UNREADABLE);
        }
    }

    private ConfigObject read(Path file, int depth) throws ConfigurationException {
        String name = file.toString();
        String text = text(file);
        fileNames.add(name);
        if (!name.endsWith(".properties")) {
            HoconText.check(name, text);
        }
        ConfigParseOptions options = ConfigParseOptions.defaults()
                .setSyntaxFromFilename(name)
                .setOriginDescription(name)
                .setIncluder(new Includer(file, depth));
        return ConfigFactory.parseString(text, options).root();
    }

    private static String text(Path file) throws ConfigurationException {
        if (Files.isDirectory(file)) {
            throw new ConfigurationException(file + ": this is a directory; name a file in it");
        }
        if (!Files.isReadable(file)) {
            throw new ConfigurationException(file + ": "
                    + (Files.notExists(file) ? "there is no such file" : "this file cannot be read by this user"));
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_FILE_BYTES + 1);
        } catch (IOException unreadable) {
            throw new ConfigurationException(file + ": this file cannot be read: " + unreadable.getMessage());
        }
        return decode(file.toString(), bytes);
    }

    /** Returns the text of a file in any usual encoding, with line feeds as its line ends. */
    static String decode(String file, byte[] bytes) throws ConfigurationException {
        if (bytes.length > MAX_FILE_BYTES) {
            throw new ConfigurationException(file + ": this file is larger than " + (MAX_FILE_BYTES >> 20)
                    + " MiB, which is too large for a configuration file");
        }
        return text(file, bytes);
    }

    /** Like {@link #decode}, for a file whose size the caller has checked. */
    static String text(String file, byte[] bytes) throws ConfigurationException {
        String text = LINE_END.matcher(TextDecoder.decode(bytes)).replaceAll("\n");
        int zero = text.indexOf('\0');
        if (zero >= 0) {
            throw new ConfigurationException(
                    file + ", line " + text.substring(0, zero + 1).lines().count()
                            + ": the file contains a zero byte, so it is not plain text, mixes encodings, or is UTF-16 without a byte order mark; save it again as UTF-8");
        }
        if (text.startsWith("{\\rtf")) {
            throw new ConfigurationException(file + ", line 1: the file is rich text (RTF); save it as plain text");
        }
        return text;
    }

    /** An unchecked exception that carries an error in an included file out of the HOCON library's include callback. */
    private static final class IncludeFailure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        IncludeFailure(String message) {
            super(message);
        }
    }

    /** Handles HOCON include statements, so that included files are read in the same way as the main file. */
    private final class Includer implements ConfigIncluder, ConfigIncluderFile {
        private final Path from;
        private final int depth;

        Includer(Path from, int depth) {
            this.from = from;
            this.depth = depth;
        }

        @Override
        public ConfigIncluder withFallback(ConfigIncluder fallback) {
            return this;
        }

        @Override
        public ConfigObject include(ConfigIncludeContext context, String name) {
            return includeFile(
                    context,
                    from.resolveSibling(name.replaceFirst("^file:", "")).toFile());
        }

        /**
         * Reads an included file. As HOCON specifies, a name without a known extension includes the {@code .conf},
         * {@code .json} and {@code .properties} files of that name.
         */
        @Override
        public ConfigObject includeFile(ConfigIncludeContext context, File file) {
            if (depth >= MAX_INCLUDE_DEPTH) {
                throw new IncludeFailure(from + ": the included files include each other; remove one of the includes");
            }
            boolean exact = file.isFile() || file.getName().matches(".*\\.(conf|json|properties)");
            List<Path> files = (exact ? List.of("") : List.of(".conf", ".json", ".properties"))
                    .stream()
                            .map(extension -> Path.of(file + extension))
                            .filter(each -> !Files.notExists(each))
                            .toList();
            if (files.isEmpty() && !context.parseOptions().getAllowMissing()) {
                throw new IncludeFailure(from + ": the included file " + file + " does not exist");
            }
            ConfigObject all = ConfigFactory.empty().root();
            try {
                for (Path each : files) {
                    all = all.isEmpty() ? read(each, depth + 1) : all.withFallback(read(each, depth + 1));
                }
            } catch (ConfigurationException invalid) {
                throw new IncludeFailure(String.valueOf(invalid.getMessage()));
            }
            return all;
        }
    }

    /**
     * Validates every string in the value with {@link #checkText}. Returns a copy in which each element records the
     * file that it came from, so that relative paths can be resolved against that file.
     */
    private ConfigValue checked(String name, ConfigValue value) throws ConfigurationException {
        ConfigOrigin origin = inFile(value.origin());
        if (value instanceof ConfigObject section) {
            Map<String, ConfigValue> options = new LinkedHashMap<>();
            for (Map.Entry<String, ConfigValue> entry : section.entrySet()) {
                String inner = name.isEmpty() ? entry.getKey() : name + "." + entry.getKey();
                options.put(entry.getKey(), checked(inner, entry.getValue()));
                if (!TextDecoder.isFullyDecoded(entry.getKey())) {
                    throw notUtf8(inner, inFile(entry.getValue().origin()));
                }
            }
            return ConfigValueFactory.fromMap(options).withOrigin(origin);
        }
        if (value instanceof ConfigList list) {
            List<ConfigValue> items = new ArrayList<>();
            for (ConfigValue item : list) {
                items.add(checked(name, item));
            }
            return ConfigValueFactory.fromIterable(items).withOrigin(origin);
        }
        if (value.unwrapped() instanceof String text && !text.isEmpty()) {
            checkText(name, text, origin);
        }
        return value.withOrigin(origin);
    }

    /**
     * Rejects a value that is enclosed in single or typographic quotation marks, which HOCON would keep as part of the
     * value. Also rejects a value with characters that are not valid UTF-8.
     */
    private static void checkText(String name, String text, ConfigOrigin origin) throws ConfigurationException {
        if (!TextDecoder.isFullyDecoded(text)) {
            throw notUtf8(name, origin);
        }
        if (name.equals("trestle.domain")) {
            return; // The domain is validated separately, with an error message that suggests the intended domain.
        }
        char first = text.charAt(0);
        char last = text.charAt(text.length() - 1);
        boolean typographic =
                HoconText.TYPOGRAPHIC_QUOTES.indexOf(first) >= 0 && HoconText.TYPOGRAPHIC_QUOTES.indexOf(last) >= 0;
        if (typographic || (first == '\'' && last == '\'')) {
            throw new ConfigurationException(Options.where(origin) + name + " is enclosed in "
                    + (typographic ? "typographic" : "single") + " quotation marks (" + first + "), expected \"");
        }
    }

    private ConfigOrigin inFile(ConfigOrigin origin) {
        String description = origin.withLineNumber(-1).description();
        return fileNames.contains(description)
                ? ConfigOriginFactory.newFile(description).withLineNumber(origin.lineNumber())
                : origin;
    }

    private String where(ConfigException invalid) {
        return invalid.origin() == null ? String.join(", ", fileNames) + ": " : Options.where(inFile(invalid.origin()));
    }

    private static ConfigurationException notUtf8(String name, ConfigOrigin origin) {
        return new ConfigurationException(Options.where(origin) + name
                + " contains a character in another encoding, expected UTF-8: " + TextDecoder.ADVICE);
    }
}
