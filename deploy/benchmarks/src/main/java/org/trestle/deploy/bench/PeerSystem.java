package org.trestle.deploy.bench;

import java.nio.file.Path;
import java.util.List;

/** The Debian 13 system in which the other servers run, so that their versions do not depend on the host. It needs root. */
public final class PeerSystem {
    private static final Path SCRIPTS =
            Path.of("deploy/system-tests/src/test/sh").toAbsolutePath();

    /** A program that behaves as coturn's {@code turnserver}. */
    public static final Path TURNSERVER = SCRIPTS.resolve("peer-turnserver");

    private PeerSystem() {}

    /** Returns a builder for a command of that system. Of the host's files, the command sees only the temporary directory. */
    public static ProcessBuilder command(String... command) {
        ProcessBuilder builder = new ProcessBuilder(SCRIPTS.resolve("peer").toString());
        builder.command().addAll(List.of(command));
        return builder;
    }

    /** Returns the version of a package, or an empty string if the system is not available. */
    public static String version(String debianPackage) {
        return ServerProcess.outputOrEmpty(command("dpkg-query", "-W", "-f", "${Version}", debianPackage)
                .command()
                .toArray(String[]::new));
    }
}
