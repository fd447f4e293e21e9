package org.trestle.cluster.sim;

import java.io.File;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The class path of the running tests, for the processes that they start. */
public final class ClassPath {

    private ClassPath() {}

    /** Returns it in the format of {@code java -cp}. */
    public static String ofTests() throws URISyntaxException {
        if (ClassPath.class.getClassLoader() instanceof URLClassLoader loader) {
            List<String> entries = new ArrayList<>();
            for (URL url : loader.getURLs()) {
                entries.add(Path.of(url.toURI()).toString());
            }
            return String.join(File.pathSeparator, entries);
        }
        return System.getProperty("java.class.path");
    }
}
