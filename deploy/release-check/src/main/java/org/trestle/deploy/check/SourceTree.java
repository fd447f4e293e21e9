package org.trestle.deploy.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The hashes of a checkout's files at one moment, by their paths from its root. Thread-safe. */
final class SourceTree {
    private static final int HASH_BYTES = 10;

    private final Path root;
    private final String commit;
    private final NavigableMap<String, String> hashes = new TreeMap<>();

    SourceTree(Path root, String commit, Collection<String> paths) throws IOException {
        this.root = root;
        this.commit = commit;
        for (String path : paths) {
            Path file = root.resolve(path);
            if (Files.isRegularFile(file)) {
                hashes.put(path, hash(Files.readAllBytes(file)) + (Files.isExecutable(file) ? "x" : ""));
            }
        }
    }

    /** Reads every file that Git does not ignore, whether or not it is committed. */
    static SourceTree ofCheckout(Path root) throws IOException, InterruptedException {
        return new SourceTree(
                root,
                git(root, "describe", "--always", "--dirty", "--abbrev=8", "--exclude=*")
                        .strip(),
                List.of(git(root, "ls-files", "--cached", "--others", "--exclude-standard", "-z")
                        .split("\0")));
    }

    private static String git(Path root, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git", "-C", root.toString()));
        command.addAll(List.of(arguments));
        Process git = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        if (git.waitFor() != 0) {
            throw new IOException("\"" + String.join(" ", command) + "\" failed; run the check in a Git checkout");
        }
        return output;
    }

    Path root() {
        return root;
    }

    String commit() {
        return commit;
    }

    NavigableSet<String> paths() {
        return hashes.navigableKeySet();
    }

    /** Returns the file with this path, or the files below this directory. */
    Stream<String> at(String path) {
        return hashes.containsKey(path)
                ? Stream.of(path)
                : paths().subSet(path + "/", path + (char) ('/' + 1)).stream();
    }

    String text(String path) {
        try {
            return new String(Files.readAllBytes(root.resolve(path)), UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    String hashOf(Predicate<String> selection) {
        return hashOf(paths().stream().filter(selection).toList());
    }

    String hashOf(Collection<String> paths) {
        return hash(paths.stream()
                .sorted()
                .map(path -> path + " " + hashes.get(path))
                .toList());
    }

    static String hash(List<String> parts) {
        return hash(String.join("\0", parts).getBytes(UTF_8));
    }

    private static String hash(byte[] content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content), 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
