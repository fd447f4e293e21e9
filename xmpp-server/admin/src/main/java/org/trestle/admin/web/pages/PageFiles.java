package org.trestle.admin.web.pages;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the static files of all pages in memory, so a request path never reaches the file system. {@code index.html} is
 * served at {@code /}, and other pages at their names without the extension.
 */
public final class PageFiles {
    private static final String ROOT = "/web";
    private static final String PAGE = ".html";

    private final Map<String, PageFile> files = Map.copyOf(read());

    Set<String> paths() {
        return files.keySet();
    }

    @Nullable
    PageFile at(String path) {
        return files.get(path);
    }

    private static Map<String, PageFile> read() {
        URL index = PageFiles.class.getResource(ROOT + "/index.html");
        if (index == null) {
            throw new IllegalStateException("the web pages are missing from this distribution");
        }
        try {
            URI place = index.toURI();
            if (!place.getScheme().equals("jar")) {
                return read(Path.of(place).resolveSibling(""));
            }
            String jar = place.getRawSchemeSpecificPart();
            try (FileSystem inside =
                    FileSystems.newFileSystem(Path.of(URI.create(jar.substring(0, jar.indexOf('!')))))) {
                return read(inside.getPath(ROOT));
            }
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        } catch (URISyntaxException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static Map<String, PageFile> read(Path root) throws IOException {
        Map<String, PageFile> files = new HashMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path each : all.filter(Files::isRegularFile).toList()) {
                String name = "/" + root.relativize(each).toString().replace('\\', '/');
                files.put(address(name), new PageFile(name, Files.readAllBytes(each)));
            }
        }
        return files;
    }

    private static String address(String name) {
        if (name.equals("/index.html")) {
            return "/";
        }
        return name.endsWith(PAGE) ? name.substring(0, name.length() - PAGE.length()) : name;
    }
}
