package org.trestle.runtime.process;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.runtime.shell.BuildInfo;

/**
 * The builds of Trestle and Java that are installed at one moment. An update of either takes effect only when a process
 * restarts, so every process reports it until then.
 *
 * @param java identifies the build of Java; empty if its files are missing, and null if they could not be read
 */
public record InstalledSoftware(BuildInfo trestle, @Nullable String java) {
    private static final Logger log = LoggerFactory.getLogger(InstalledSoftware.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);
    private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));
    private static final InstalledSoftware RUNNING = read(BuildInfo.CURRENT, JAVA_HOME);
    private static final AtomicReference<@Nullable String> LAST_FOUND = new AtomicReference<>();

    static InstalledSoftware read(BuildInfo trestle, Path javaHome) {
        try {
            // The release file of a bundled runtime names the version, but not the build.
            Path classes = javaHome.resolve("lib/modules");
            Path release = javaHome.resolve("release");
            return new InstalledSoftware(
                    trestle,
                    Files.getLastModifiedTime(classes) + " " + Files.size(classes) + " "
                            + (Files.exists(release) ? Files.readString(release) : ""));
        } catch (NoSuchFileException removed) {
            return new InstalledSoftware(trestle, "");
        } catch (IOException unreadable) {
            return new InstalledSoftware(trestle, null);
        }
    }

    /**
     * Describes the updates since this process has started, or returns null if there are none. Reads files. While they are
     * unreadable, as at the limit of open files, the previous result remains.
     */
    public static @Nullable String pendingUpdate() {
        BuildInfo trestle = BuildInfo.installed();
        InstalledSoftware installed = trestle == null ? null : read(trestle, JAVA_HOME);
        if (installed != null && installed.java != null) {
            LAST_FOUND.set(RUNNING.differenceTo(installed));
        }
        return LAST_FOUND.get();
    }

    @Nullable
    String differenceTo(InstalledSoftware installed) {
        List<String> differences = new ArrayList<>();
        if (!installed.trestle.equals(trestle)) {
            differences.add(trestle.text() + " is running, but " + installed.trestle.text() + " is installed");
        }
        if (java != null && installed.java != null && !installed.java.equals(java)) {
            differences.add("Java " + Runtime.version() + " is running, but has been "
                    + (installed.java.isEmpty() ? "removed" : "updated"));
        }
        return differences.isEmpty() ? null : String.join("; ", differences);
    }

    /** Logs each update once, for the rest of the process's life. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task throws nothing, and is never canceled.
    static void watch() {
        AtomicReference<@Nullable String> logged = new AtomicReference<>();
        Runnable check = () -> {
            String pending = pendingUpdate();
            String earlier = logged.getAndSet(pending);
            if (pending != null && !pending.equals(earlier)) {
                log.warn("restart pending: {}; restart this program when no call depends on it", pending);
            }
        };
        long millis = CHECK_INTERVAL.toMillis();
        Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("installed-software", true))
                .scheduleWithFixedDelay(check, millis, millis, TimeUnit.MILLISECONDS);
    }
}
