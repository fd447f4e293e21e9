package org.trestle.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the files of the repository from the directory of any module. */
public final class Repository {
    public static final Path ROOT = findRoot();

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

    /** Returns the Java files below a directory of every module, such as {@code src/main}. */
    public static List<Path> javaFiles(String directory) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path module : modules()) {
            try (Stream<Path> files = Files.walk(module.resolve(directory))) {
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
