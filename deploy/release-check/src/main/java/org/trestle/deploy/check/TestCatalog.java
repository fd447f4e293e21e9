package org.trestle.deploy.check;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Lets JUnit discover the test methods of a build, and stores the list for later calls. */
final class TestCatalog {
    /** The names of the files that Surefire and Failsafe run. */
    private static final Pattern TEST_FILE =
            Pattern.compile(".*/(Test\\w*|\\w*(Test|Tests|TestCase|IT|ITCase))\\.java");

    /** A test method. A parameterized test or a test factory is one entry. */
    record Entry(String module, String className, String method, String id, Set<String> tags) {
        String simpleClassName() {
            return className.substring(className.lastIndexOf('.') + 1);
        }
    }

    /** Shares JUnit with a module, but not this program, whose own tests must be in one class loader with it. */
    private static final class LibraryLoader extends ClassLoader {
        LibraryLoader(ClassLoader parent) {
            super(parent);
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("org.trestle.")) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }
    }

    private TestCatalog() {}

    static List<Entry> discover(SourceTree sources, MavenModule module) throws IOException {
        // A module excludes the classes that run nested in another one, to share its cluster.
        String pom = sources.text(module.directory() + "/pom.xml");
        List<String> classes = sources.at(module.testSources())
                .filter(TEST_FILE.asMatchPredicate())
                .filter(path -> !pom.contains("<exclude>**/" + Path.of(path).getFileName() + "</exclude>"))
                .map(path -> path.substring(module.testSources().length() + 1, path.lastIndexOf('.'))
                        .replace('/', '.'))
                .toList();
        return classes.isEmpty() ? List.of() : discover(module, classes);
    }

    static List<Entry> discover(MavenModule module, List<String> classes) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String library : module.libraries()) {
            urls.add(Path.of(library).toUri().toURL());
        }
        Thread thread = Thread.currentThread();
        ClassLoader own = thread.getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), new LibraryLoader(own))) {
            thread.setContextClassLoader(loader);
            TestPlan plan = LauncherFactory.create()
                    .discover(LauncherDiscoveryRequestBuilder.request()
                            .selectors(classes.stream()
                                    .map(DiscoverySelectors::selectClass)
                                    .toList())
                            .build());
            List<Entry> entries = new ArrayList<>();
            for (TestIdentifier engine : plan.getRoots()) {
                for (TestIdentifier type : plan.getChildren(engine)) {
                    collect(plan, type, module, entries);
                }
            }
            return entries;
        } finally {
            thread.setContextClassLoader(own);
        }
    }

    private static void collect(TestPlan plan, TestIdentifier node, MavenModule module, List<Entry> entries) {
        if (node.getSource().orElse(null) instanceof MethodSource method) {
            // The first segment is the engine, and the second one the outermost class.
            String className =
                    node.getUniqueIdObject().getSegments().get(1).getValue().split("\\$")[0];
            Set<String> tags = node.getTags().stream().map(TestTag::getName).collect(Collectors.toSet());
            entries.add(new Entry(module.directory(), className, method.getMethodName(), node.getUniqueId(), tags));
        } else {
            plan.getChildren(node).forEach(child -> collect(plan, child, module, entries));
        }
    }

    static void write(Path file, List<Entry> entries) throws IOException {
        Path unfinished = file.resolveSibling(file.getFileName() + ".new");
        Files.write(
                unfinished,
                entries.stream()
                        .map(test -> String.join(
                                "\t",
                                test.module(),
                                test.className(),
                                test.method(),
                                test.id(),
                                String.join(",", test.tags())))
                        .toList());
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    }

    static List<Entry> read(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .map(line -> line.split("\t", -1))
                .map(cell -> new Entry(
                        cell[0], cell[1], cell[2], cell[3], cell[4].isEmpty() ? Set.of() : Set.of(cell[4].split(","))))
                .toList();
    }
}
