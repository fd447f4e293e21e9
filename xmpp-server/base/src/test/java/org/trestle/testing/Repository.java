package org.trestle.testing;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the files of the repository from the directory of any module. */
public final class Repository {
    public static final Path ROOT = findRoot();

    private static final Set<String> NOT_SOURCES = Set.of(".git", "target", "node_modules");
    private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

    private Repository() {}

    /** Returns a file, given its path from the root of the repository. */
    public static Path file(String path) {
        return ROOT.resolve(path);
    }

    /** Returns the directories of all Maven modules. */
    public static List<Path> modules() throws IOException {
        return MODULE.matcher(Files.readString(file("pom.xml")))
                .results()
                .map(module -> file(module.group(1)))
                .toList();
    }

    /** Returns the project's own files. It does not enter the build directories, which a concurrent build may be changing. */
    public static List<Path> files() throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                boolean isSource = !NOT_SOURCES.contains(directory.getFileName().toString());
                return isSource ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return found;
    }

    /** Returns the Java files below a directory of every module, such as {@code src/main}. */
    public static List<Path> javaFiles(String directory) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path root : modules().stream()
                .map(module -> module.resolve(directory))
                .filter(Files::exists)
                .toList()) {
            try (Stream<Path> files = Files.walk(root)) {
                files.filter(file -> file.toString().endsWith(".java")).forEach(all::add);
            }
        }
        return all;
    }

    /** Returns the source file of a top-level class that is not a test. */
    public static Path source(Class<?> type) throws IOException {
        String file = "src/main/java/" + type.getName().replace('.', '/') + ".java";
        return modules().stream()
                .map(module -> module.resolve(file))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
    }

    private static Path findRoot() {
        Path start = Path.of("").toAbsolutePath();
        for (Path directory = start; directory != null; directory = directory.getParent()) {
            if (Files.isRegularFile(directory.resolve("xmpp-server/pom.xml"))) {
                return directory;
            }
        }
        throw new IllegalStateException(start + " is not inside the repository");
    }
}
