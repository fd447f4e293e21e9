package org.trestle.runtime.shell;

import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The version of a build and the Git commit from which it was made.
 *
 * <p>The distribution records both in {@code lib/build.properties}. They are not in a JAR, because every commit would
 * then make Maven rebuild the modules that depend on that JAR.
 *
 * @param commit null if the build was not made in a Git checkout
 */
public record BuildInfo(String version, @Nullable String commit) {
    private static final BuildInfo DEVELOPMENT = new BuildInfo("development", null);

    /** The running build. It is read once, because an upgrade replaces the file before it restarts the process. */
    public static final BuildInfo CURRENT = Objects.requireNonNullElse(installed(), DEVELOPMENT);

    /** Reads the record in a distribution's {@code lib} directory. Without one, the version is "development". */
    public static BuildInfo read(Path lib) {
        return Objects.requireNonNullElse(tryRead(lib), DEVELOPMENT);
    }

    /** Like {@link #read}, but returns null if the record may exist and cannot be read. */
    public static @Nullable BuildInfo tryRead(Path lib) {
        Properties recorded = new Properties();
        try (InputStream in = Files.newInputStream(lib.resolve("build.properties"))) {
            recorded.load(in);
        } catch (NoSuchFileException | IllegalArgumentException notADistribution) {
            return DEVELOPMENT;
        } catch (IOException unreadable) {
            return null;
        }
        String commit = recorded.getProperty("commit", "");
        return new BuildInfo(recorded.getProperty("version", DEVELOPMENT.version), commit.isEmpty() ? null : commit);
    }

    /**
     * Reads the build that is installed now, or returns null if that is unreadable. After an upgrade without a restart, it
     * differs from {@link #CURRENT}.
     */
    public static @Nullable BuildInfo installed() {
        try {
            Path jar = Path.of(BuildInfo.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            return tryRead(jar.resolveSibling("."));
        } catch (URISyntaxException notAFile) {
            return DEVELOPMENT;
        }
    }

    /** Returns the version and the commit for an operator, such as {@code 1.0.0 (commit 13aa1e56)}. */
    public String text() {
        if (version.equals(DEVELOPMENT.version)) {
            return version;
        }
        return version
                + (commit == null ? " (commit unknown: not built in a Git checkout)" : " (commit " + commit + ")");
    }
}
