package org.trestle.deploy.check;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A module after the build.
 *
 * @param directory its path from the root of the checkout
 * @param classPath the absolute class path of its tests, as Maven has resolved it
 */
record MavenModule(String directory, List<String> classPath) {
    /** The file in each module to which the build writes the dependencies. */
    static final String CLASS_PATH_FILE = "target/release-check.classpath";

    private static final String SYSTEM_TESTS = "deploy/system-tests";
    private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

    /** Returns the modules that have been built, the lowest first. */
    static List<MavenModule> readAll(SourceTree sources) throws IOException {
        List<MavenModule> modules = new ArrayList<>();
        for (var module = MODULE.matcher(sources.text("pom.xml")); module.find(); ) {
            Path home = sources.root().resolve(module.group(1));
            if (Files.exists(home.resolve(CLASS_PATH_FILE))) {
                List<String> classPath = new ArrayList<>();
                classPath.add(home.resolve("target/test-classes").toString());
                classPath.add(home.resolve("target/classes").toString());
                classPath.addAll(List.of(
                        Files.readString(home.resolve(CLASS_PATH_FILE)).strip().split(File.pathSeparator)));
                modules.add(new MavenModule(module.group(1), List.copyOf(classPath)));
            }
        }
        return modules;
    }

    /** Omits the POMs, which Maven lists for dependencies without classes. */
    List<String> libraries() {
        return classPath.stream()
                .filter(entry -> !entry.endsWith(".xml") && !entry.endsWith(".pom"))
                .toList();
    }

    boolean testsTheDistribution() {
        return directory.equals(SYSTEM_TESTS);
    }

    String workingDirectory() {
        return testsTheDistribution() ? "deploy" : directory;
    }

    String testSources() {
        return directory + "/src/test/java";
    }

    String testSource(String className) {
        return testSources() + "/" + className.replace('.', '/') + ".java";
    }
}
