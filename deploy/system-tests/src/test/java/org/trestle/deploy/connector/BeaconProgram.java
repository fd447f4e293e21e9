package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * A small component in each of six libraries, with their defaults. When its stream has ended, it connects again or exits. While it
 * is online, it sends a user five headlines per second, with its machine's number and the time at which it came online. Its arguments
 * are the connector's port, its domain, the user and that number, and its secret is in the variable SECRET.
 */
enum BeaconProgram {
    SLIXMPP,
    XMPPJS,
    GLOOX,
    WHACK,
    BABBLER,
    XMPP4R;

    static final Path SOURCES = Path.of("system-tests/src/test").toAbsolutePath();

    String bridge() {
        return name().toLowerCase(Locale.ROOT);
    }

    String domain() {
        return bridge() + "." + ProcessCluster.DOMAIN;
    }

    /** Returns whether the program answers pings, without which a connector does not notice that it hangs. */
    boolean answersPings() {
        return this != XMPP4R;
    }

    /** Skips the test if a library is missing, and compiles the C++ program into this directory. */
    static void prepare(Path directory) throws IOException, InterruptedException {
        Programs.needPythonModule("slixmpp");
        Programs.need("node", "g++", "ruby");
        assumeTrue(Files.isDirectory(Path.of("/usr/include/gloox")), "skipped: libgloox-dev is not installed");
        assumeTrue(
                Files.isDirectory(SOURCES.resolve("javascript/node_modules/@xmpp/component")),
                "skipped: @xmpp/component is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        Shell.run(
                "g++",
                SOURCES.resolve("cpp/beacon.cpp").toString(),
                "-o",
                directory.resolve("beacon").toString(),
                "-lgloox");
    }

    List<String> command(Path directory) {
        return switch (this) {
            case SLIXMPP ->
                List.of(Programs.PYTHON, SOURCES.resolve("python/beacon.py").toString());
            case XMPPJS ->
                List.of("node", SOURCES.resolve("javascript/beacon.mjs").toString());
            case GLOOX -> List.of(directory.resolve("beacon").toString());
            case WHACK -> java(WhackBeacon.class);
            case BABBLER -> java(BabblerBeacon.class);
            case XMPP4R -> List.of("ruby", SOURCES.resolve("ruby/beacon.rb").toString());
        };
    }

    static List<String> java(Class<?> main) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx96m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName());
    }
}
