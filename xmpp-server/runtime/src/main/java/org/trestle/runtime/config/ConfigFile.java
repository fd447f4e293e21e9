package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads a node's HOCON file, with the defaults from {@code reference.conf}. */
public final class ConfigFile {
    private static final int MAX_MISTAKES = 20;

    private ConfigFile() {}

    /** Returns the options of a file, with defaults for those that it does not set. Null stands for an empty file. */
    public static Options read(@Nullable Path file) throws ConfigurationException {
        return options(parse(file), reference());
    }

    private static Config parse(@Nullable Path file) throws ConfigurationException {
        return file == null ? ConfigFactory.empty() : HoconFile.parse(file);
    }

    private static Options options(Config given, Config reference) throws ConfigurationException {
        Options.refuseUnknown(given.root(), reference.root(), "");
        return new Options(given, reference);
    }

    /** Interprets the options, and stops at the first mistake. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(Options options) throws ConfigurationException;
    }

    /** @param value what the reader has made of the options without their mistakes; null if it could not finish */
    public record Reading<T>(@Nullable T value, List<String> mistakes) {}

    /**
     * Finds all mistakes of a file, by reading it again without each wrong option. A syntax error ends the search.
     */
    public static <T> Reading<T> readAll(@Nullable Path file, Reader<T> reader) throws ConfigurationException {
        Config reference = reference();
        Config given = parse(file);
        List<String> mistakes = new ArrayList<>();
        Set<String> reducedSections = new HashSet<>();
        while (mistakes.size() < MAX_MISTAKES) {
            try {
                return new Reading<>(reader.read(options(given, reference)), mistakes);
            } catch (ConfigurationException mistake) {
                String option = Objects.requireNonNullElse(mistake.option(), "");
                String section = option.substring(0, Math.max(0, option.lastIndexOf('.')));
                // Such a mistake may only be the result of removing its neighbor.
                if (!mistake.mayDependOnOthers() || !reducedSections.contains(section)) {
                    mistakes.add(String.valueOf(mistake.getMessage()));
                }
                reducedSections.add(section);
                // A required option that is missing cannot be removed, but the section that requires it can.
                String removed = isSet(given, option) ? option : section;
                if (!isSet(given, removed) || (removed.equals("trestle") && !option.equals("trestle"))) {
                    break;
                }
                given = given.withoutPath(removed);
            }
        }
        return new Reading<>(null, mistakes);
    }

    private static boolean isSet(Config given, String path) {
        return !path.isEmpty() && given.hasPathOrNull(path);
    }

    /** Loads the defaults from this class's own jar, ignoring other files of that name on the class path. */
    private static Config reference() {
        URL own = Objects.requireNonNull(ConfigFile.class.getResource("ConfigFile.class"));
        String jar = own.toString().substring(0, own.toString().lastIndexOf("org/trestle/"));
        try {
            return ConfigFactory.parseURL(URI.create(jar + "reference.conf").toURL());
        } catch (MalformedURLException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
