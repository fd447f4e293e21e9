package org.trestle.deploy.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher starts the edge, the call bridge and the connector with everything that they use, and without the server. */
@Timeout(120)
@Tag("system")
final class ProgramClassPathIT {
    private static final Pattern SERVER_JAR = Pattern.compile(
            "(core|store|admin|services|chat|federation|calls|jitsi|identity|edge|migration|operations)\\.jar"
                    + "|(atomix|kryo|sqlite|postgresql|s3|sshd|unboundid|acme4j)-.*");
    private static final Pattern MODULE_JAR = Pattern.compile("[a-z-]+\\.jar");

    @ParameterizedTest
    @CsvSource({
        "edge, EdgeMain, (call-bridge|connector).jar",
        "bridge, BridgeMain, edge-proxy.jar",
        "connector, ConnectorMain, (call-bridge|edge-proxy).jar"
    })
    void hasOnlyItsOwnLibraries(String program, String main, String otherPrograms) throws Exception {
        List<Path> classPath = classPath(program);
        for (Path jar : classPath) {
            String name = jar.getFileName().toString();
            assertTrue(Files.isRegularFile(jar), jar + " is missing");
            assertTrue(!SERVER_JAR.matcher(name).matches() && !name.matches(otherPrograms), program + " has " + name);
        }
        assertEquals(Set.of(), missingClasses("org.trestle.node." + main, classPath));
    }

    /** Runs the program's help, and returns the class path that its JVM reports. */
    private static List<Path> classPath(String program) throws IOException, InterruptedException {
        Path launcher = Path.of(System.getProperty("trestle.distribution", "target/trestle"), "bin", "trestle");
        ProcessBuilder builder = new ProcessBuilder(launcher.toString(), program, "--config", "unused", "--help")
                .redirectErrorStream(true);
        builder.environment().put("TRESTLE_JAVA_OPTS", "-XshowSettings:properties");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output.split("java\\.class\\.path = ", 2)[1]
                .lines()
                .takeWhile(line -> !line.contains(" = "))
                .map(line -> Path.of(line.strip()))
                .toList();
    }

    /** Follows the references of Trestle's classes, so that a class which only a rare path loads is found too. */
    private static Set<String> missingClasses(String main, List<Path> classPath) throws IOException {
        List<URL> urls = new ArrayList<>();
        List<JarFile> modules = new ArrayList<>();
        for (Path jar : classPath) {
            urls.add(jar.toUri().toURL());
            if (MODULE_JAR.matcher(jar.getFileName().toString()).matches()) {
                modules.add(new JarFile(jar.toFile()));
            }
        }
        try (URLClassLoader loader =
                new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            JavaClasses own = new ClassFileImporter().importJars(modules);
            Set<String> missing = new TreeSet<>();
            Set<String> seen = new HashSet<>();
            for (Deque<JavaClass> next = new ArrayDeque<>(List.of(own.get(main))); !next.isEmpty(); ) {
                for (Dependency dependency : next.remove().getDirectDependenciesFromSelf()) {
                    JavaClass target = dependency.getTargetClass().getBaseComponentType();
                    if (target.isPrimitive() || !seen.add(target.getName())) {
                        continue;
                    }
                    if (own.contain(target.getName())) {
                        next.add(target);
                    } else if (loader.getResource(target.getName().replace('.', '/') + ".class") == null) {
                        missing.add(dependency.getDescription());
                    }
                }
            }
            return missing;
        } finally {
            for (JarFile module : modules) {
                module.close();
            }
        }
    }
}
