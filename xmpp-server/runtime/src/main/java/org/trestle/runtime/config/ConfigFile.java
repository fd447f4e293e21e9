package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.net.MalformedURLException;
import java.net.URL;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads a node's HOCON file, with the defaults from {@code reference.conf}. */
public final class ConfigFile {
    private ConfigFile() {}

    /** Returns the options of a file, with defaults for those that it does not set. Null stands for an empty file. */
    public static Options read(@Nullable Path file) throws ConfigurationException {
        Config reference = reference();
        Config given = file == null ? ConfigFactory.empty() : HoconFile.parse(file);
        Options.refuseUnknown(given.root(), reference.root(), "");
        return new Options(given, reference);
    }

    /** Loads the defaults from this class's own jar, ignoring other files of that name on the class path. */
    private static Config reference() {
        URL own = Objects.requireNonNull(ConfigFile.class.getResource("ConfigFile.class"));
        try {
            return ConfigFactory.parseURL(new URL(own, "../../../../reference.conf"));
        } catch (MalformedURLException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
