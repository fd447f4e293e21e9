package org.trestle.feature.support;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeParts;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.sim.TestTables;
import org.trestle.feature.devices.DevicesCapability;
import org.trestle.feature.groups.GroupSections;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.push.PushCapability;
import org.trestle.server.TestCluster;
import org.trestle.server.TestFeatures;
import org.trestle.testing.Repository;
import org.trestle.xmpp.feature.Feature;

/**
 * The capabilities of this module, which in-process clusters have by default. The test of another capability passes its own list to
 * {@link TestCluster}.
 */
public final class TestCapabilities implements TestFeatures {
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
        return Capability.featuresOf(capabilities, new NodeParts());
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
            Matcher entry = Pattern.compile("(\\w+)\\.(DECLARATION|STANDARD|declaration\\()")
                    .matcher(source);
            while (entry.find()) {
                Matcher type = Pattern.compile("import (org\\.trestle\\.feature\\..*\\." + entry.group(1) + ");")
                        .matcher(source);
                if (entry.group(1).equals("DevicesCapability")) {
                    all.add(DevicesCapability.declaration(PushCapability::devices));
                } else if (entry.group(1).equals("RoomsCapability")) {
                    all.add(RoomsCapability.declaration(GroupSections::ownAffiliations));
                } else if (type.find()) {
                    all.add((Capability<?>) Class.forName(type.group(1))
                            .getField(entry.group(2))
                            .get(null));
                }
            }

            return List.copyOf(all);
        } catch (IOException | ReflectiveOperationException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }
}
