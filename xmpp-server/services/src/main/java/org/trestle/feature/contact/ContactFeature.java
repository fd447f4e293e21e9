package org.trestle.feature.contact;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Implements XEP-0157. It adds the contact addresses that the operator has set, if any, to the server's service
 * discovery information.
 */
public final class ContactFeature implements Feature {
    static final String SERVER_INFO = "http://jabber.org/network/serverinfo";

    /** The roles for which contact addresses can be set. */
    static final List<String> ROLES = List.of("abuse", "admin", "feedback", "sales", "security", "status", "support");

    /** Returns the setting with the addresses for a role. They must not contain spaces. */
    public static ClusterWideSetting<List<String>> addresses(String role) {
        return new ClusterWideSetting<>(
                "contact." + role, text -> List.of(text.split(" ")), all -> String.join(" ", all));
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0157", "Contact Addresses for XMPP Services", "1.1.1");
    }

    @Override
    public void install(FeatureContext context) {
        Tables tables = context.services().cluster().tables();
        context.discovery().form(() -> form(tables));
    }

    private static @Nullable DataForm form(Tables tables) {
        List<Field> fields = new ArrayList<>();
        for (String role : ROLES) {
            List<String> addresses = addresses(role).get(tables);
            if (addresses != null) {
                fields.add(
                        Field.of(Field.Kind.LIST_MULTI, role + "-addresses", null, addresses.toArray(String[]::new)));
            }
        }
        return fields.isEmpty() ? null : DataForm.result(SERVER_INFO, fields);
    }
}
