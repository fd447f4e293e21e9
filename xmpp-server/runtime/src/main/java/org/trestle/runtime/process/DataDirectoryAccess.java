package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explains a data directory that is unusable because of a broken link, or because a systemd unit protects it. */
public final class DataDirectoryAccess {
    /** These subdirectories may be volumes of their own, or links. */
    private static final List<String> VOLUMES = List.of("store", "uploads");

    private static final List<String> HOME_DIRECTORIES = List.of("/home", "/root", "/run/user");

    private DataDirectoryAccess() {}

    /** Returns the problem of the data directory, or else those of its volumes, each with its remedy. */
    public static List<String> problems(Path data, Map<String, String> environment) {
        String own = problem(data, environment);
        return own != null
                ? List.of(own)
                : VOLUMES.stream()
                        .map(data::resolve)
                        .filter(Files::isSymbolicLink)
                        .flatMap(link -> Stream.ofNullable(problem(link, environment)))
                        .toList();
    }

    /** Returns the problem with its remedy, or null if the directory has neither of the two. */
    public static @Nullable String problem(Path directory, Map<String, String> environment) {
        Path existing = directory.toAbsolutePath();
        while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        try {
            if (!Files.exists(existing)) {
                return existing + " is a link to " + Files.readSymbolicLink(existing)
                        + ", which does not exist or is hidden from this process; mount its disk, or correct the link";
            }
            // systemd names the directory that it keeps writable.
            String state = environment.get("STATE_DIRECTORY");
            if (state == null || Files.isWritable(existing)) {
                return null;
            }
            Path real = existing.toRealPath().resolve(existing.relativize(directory.toAbsolutePath()));
            return protection(directory, real, Path.of(state));
        } catch (IOException unknown) {
            return null; // The failure of the access itself is the best explanation.
        }
    }

    /** Returns how to open a directory that is not writable to the service, or null if the unit does not protect it. */
    static @Nullable String protection(Path directory, Path real, Path state) throws IOException {
        if (real.startsWith(Files.exists(state) ? state.toRealPath() : state)) {
            return null;
        }
        String name = real.equals(directory) ? directory.toString() : directory + ", which leads to " + real;
        return "the service cannot write to " + name + ": its systemd unit protects everything outside " + state
                + (HOME_DIRECTORIES.stream().anyMatch(real::startsWith)
                        ? ", and hides the home directories (ProtectHome). Move the data to a place such as /srv/trestle, and "
                                + "add that to ReadWritePaths"
                        : ". Make sure that the directory exists and belongs to " + System.getProperty("user.name")
                                + ", run \"systemctl edit trestle\", and add ReadWritePaths=-" + real
                                + " under [Service]");
    }
}
