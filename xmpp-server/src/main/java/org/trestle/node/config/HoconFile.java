package org.trestle.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.trestle.auth.csv.TextDecoder;

/** Parses a hand-written HOCON file, and reports mistakes with their line numbers. */
final class HoconFile {
    private static final String QUOTES = "\u201c\u201d\u201e\u201f\u2018\u2019\u201a\u00ab\u00bb";

    private HoconFile() {}

    static Config parse(Path file) throws ConfigurationException {
        if (Files.isDirectory(file)) {
            throw new ConfigurationException(file + ": this is a directory; name a file in it");
        }
        if (!Files.isReadable(file)) {
            throw new ConfigurationException(file + ": "
                    + (Files.notExists(file) ? "there is no such file" : "this file cannot be read by this user"));
        }
        try {
            refuseUtf16(file);
            Config config = ConfigFactory.parseFile(
                            file.toFile(), ConfigParseOptions.defaults().setAllowMissing(false))
                    .resolve();
            check("", config.root());
            return config;
        } catch (ConfigException broken) {
            throw new ConfigurationException(describe(broken));
        } catch (IOException unreadable) {
            throw new ConfigurationException(file + ": this file cannot be read: " + unreadable.getMessage());
        }
    }

    /** The parser reads every file as UTF-8, and its error for UTF-16 would name neither the cause nor the line. */
    private static void refuseUtf16(Path file) throws IOException, ConfigurationException {
        byte[] bytes = Files.readAllBytes(file);
        for (byte octet : bytes) {
            if (octet == 0) {
                throw new ConfigurationException(
                        file + ", line 1: the file is UTF-16, expected UTF-8: save it again as UTF-8");
            }
        }
    }

    /** Rejects typographic quotation marks, and characters in other encodings outside comments. */
    private static void check(String name, ConfigValue value) throws ConfigurationException {
        if (value instanceof ConfigObject section) {
            for (Map.Entry<String, ConfigValue> entry : section.entrySet()) {
                String inner = name.isEmpty() ? entry.getKey() : name + "." + entry.getKey();
                check(inner, entry.getValue());
                if (!TextDecoder.isFullyDecoded(entry.getKey())) {
                    throw notUtf8(inner, entry.getValue());
                }
            }
        } else if (value instanceof ConfigList list) {
            for (ConfigValue item : list) {
                check(name, item);
            }
        } else if (value.unwrapped() instanceof String text && !text.isEmpty()) {
            if (!TextDecoder.isFullyDecoded(text)) {
                throw notUtf8(name, value);
            }
            boolean hasSpecificError = name.equals("trestle.domain"); // That error suggests the intended domain.
            if (!hasSpecificError
                    && QUOTES.indexOf(text.charAt(0)) >= 0
                    && QUOTES.indexOf(text.charAt(text.length() - 1)) >= 0) {
                throw new ConfigurationException(Options.where(value.origin()) + name
                        + " is enclosed in typographic quotation marks (" + text.charAt(0) + "), expected \"");
            }
        }
    }

    private static ConfigurationException notUtf8(String name, ConfigValue value) {
        return new ConfigurationException(Options.where(value.origin()) + name
                + " contains a character in another encoding, expected UTF-8: " + TextDecoder.ADVICE);
    }

    /** Returns the parser's message without the tokens that it quotes, because they may be part of a password. */
    private static String describe(ConfigException broken) {
        String message = String.valueOf(broken.getMessage());
        if (broken.origin() == null) {
            return message;
        }
        String prefix = broken.origin().description() + ": ";
        String detail = message.startsWith(prefix) ? message.substring(prefix.length()) : message;
        return Options.where(broken.origin())
                + (detail.contains("end of file")
                        ? "the file ends too early, expected a } or ] for each { and ["
                        : detail.replaceAll("'[^']{2,}'", "'…'"));
    }
}
