package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of an installed Janus that the bridge uses.
 */
public record JanusInstallation(Path program, Path videoRoom, Path webSockets) {
    /**
     * Locates the modules of the Janus executable {@code program} in the library directories of its installation
     * prefix.
     *
     * @throws IOException if a required file is missing; the message names it
     */
    public static JanusInstallation locate(Path program) throws IOException {
        if (!Files.isExecutable(program)) {
            throw new IOException(
                    program + " does not exist; install it with \"apt install janus\". Debian 13 lacks that "
                            + "package, so add the source of Debian 12 first, as \"Host larger calls with Janus\" in how-to/spaces.md shows");
        }
        Path real = program.toRealPath();
        List<Path> libraries = new ArrayList<>();
        for (String name : List.of("../lib", "../lib64")) {
            Path library = real.resolveSibling(name).normalize();
            if (Files.isDirectory(library)) {
                libraries.add(library);
                try (Stream<Path> multiarch = Files.list(library)) {
                    multiarch.sorted().forEach(libraries::add);
                }
            }
        }
        return new JanusInstallation(
                real,
                find(libraries, "janus/plugins/libjanus_videoroom.so", "install Janus with its VideoRoom plugin"),
                find(libraries, "janus/transports/libjanus_websockets.so", "install Janus with WebSocket support"));
    }

    /**
     * Checks the version of Janus. Returns a warning for the operator, or null if there is nothing to warn about.
     *
     * @throws IOException if this version cannot serve the bridge
     */
    public @Nullable String checkVersion() throws IOException {
        JanusVersion version = JanusVersion.of(program);
        if (version == null) {
            return program + " does not report its version; the call bridge needs Janus 1.0 or newer, and 1.4.1 or "
                    + "newer is recommended";
        }
        if (!version.isMultistream()) {
            throw new IOException("Janus " + version + " cannot send the media of several participants over one "
                    + "connection; install Janus 1.4.1 or newer");
        }
        return version.hasSimulcastFix()
                ? null
                : "Janus " + version + " lacks a memory-safety fix for VP8 simulcast, so a participant may be able to "
                        + "crash or exploit it; install Janus 1.4.1 or newer, or set trestle.bridge.media = mesh";
    }

    private static Path find(List<Path> directories, String file, String remedy) throws IOException {
        return directories.stream()
                .map(directory -> directory.resolve(file))
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new IOException(file + " was not found; " + remedy));
    }
}
