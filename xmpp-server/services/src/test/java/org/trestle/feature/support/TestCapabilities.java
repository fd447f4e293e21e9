package org.trestle.feature.support;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeParts;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.sim.TestTables;
import org.trestle.server.PresenceWithoutRosters;
import org.trestle.server.TestCluster;
import org.trestle.server.TestFeatures;
import org.trestle.testing.Repository;
import org.trestle.xmpp.feature.Feature;

/**
 * The capabilities of the features on the class path, which in-process clusters have by default. The test of another capability
 * passes its own list to {@link TestCluster}.
 */
public final class TestCapabilities implements TestFeatures {
    private static final Pattern ENTRY = Pattern.compile(
            "(?<type>\\w+)\\.(?:(?<field>DECLARATION|STANDARD)|declaration\\((?<owner>\\w+)::(?<method>\\w+)\\))");

    public static final List<Capability<?>> ALL = listed();

    public static final TableCatalog TABLES = TestTables.addTo(Capability.catalogOf(ALL));

    private final List<Capability<?>> capabilities;

    public TestCapabilities() {
        this(ALL);
    }

    public TestCapabilities(List<Capability<?>> capabilities) {
        this.capabilities = capabilities;
    }

    @Override
    public List<Feature> create() {
        List<Feature> features = new ArrayList<>(Capability.featuresOf(capabilities, new NodeParts()));
        if (!isOnClassPath("org.trestle.feature.roster.RosterFeature")) {
            features.add(new PresenceWithoutRosters());
        }
        return features;
    }

    @Override
    public TableCatalog tables() {
        return TestTables.addTo(Capability.catalogOf(capabilities));
    }

    /** Reads the node's one list from its source, because this module cannot depend on the assembly. */
    private static List<Capability<?>> listed() {
        try {
            String source =
                    Files.readString(Repository.file("xmpp-server/src/main/java/org/trestle/node/Capabilities.java"));
            List<Capability<?>> all = new ArrayList<>();
            for (Matcher entry = ENTRY.matcher(source); entry.find(); ) {
                Class<?> type = importedFeature(source, entry.group("type"));
                if (type == null) {
                    continue;
                }
                Object declaration = entry.group("field") != null
                        ? type.getField(entry.group("field")).get(null)
                        : declaration(type, importedFeature(source, entry.group("owner")), entry.group("method"));
                all.add((Capability<?>) declaration);
            }
            return List.copyOf(all);
        } catch (IOException | ReflectiveOperationException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    /** Returns null if the class is not a feature's, or if the module under test does not use its module. */
    private static @Nullable Class<?> importedFeature(String source, String name) throws ClassNotFoundException {
        Matcher type = Pattern.compile("import (org\\.trestle\\.feature\\..*\\." + name + ");")
                .matcher(source);
        return type.find() && isOnClassPath(type.group(1)) ? Class.forName(type.group(1)) : null;
    }

    private static boolean isOnClassPath(String type) {
        return TestCapabilities.class.getResource("/" + type.replace('.', '/') + ".class") != null;
    }

    /** Evaluates {@code type.declaration(owner::method)}. */
    private static Object declaration(Class<?> type, Class<?> owner, String method)
            throws ReflectiveOperationException {
        Method factory = method(type, "declaration");
        MethodHandle argument = MethodHandles.publicLookup().unreflect(method(owner, method));
        return factory.invoke(null, MethodHandleProxies.asInterfaceInstance(factory.getParameterTypes()[0], argument));
    }

    private static Method method(Class<?> type, String name) {
        return Stream.of(type.getMethods())
                .filter(method -> method.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
