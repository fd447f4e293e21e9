package org.trestle.feature.devices;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

/** Offers users two ad-hoc commands (XEP-0050): one lists their devices, and the other logs some of them out. */
public final class DevicesFeature implements Feature {
    private static final String NAMESPACE = "urn:trestle:devices:0";
    private static final String DEVICES = "devices";

    private final AccountDevices.PushDevices pushDevices;

    public DevicesFeature(AccountDevices.PushDevices pushDevices) {
        this.pushDevices = pushDevices;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0050", "Ad-Hoc Commands", "1.3.0");
    }

    /** Returns nothing, because the feature for ad-hoc commands lists the specification. */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        AccountDevices devices = new AccountDevices(services.cluster(), services.accounts(), pushDevices);
        context.command(
                new Command(services, NAMESPACE + "#list", "Show My Devices", requester -> show(devices, requester)));
        context.command(new Command(
                services, NAMESPACE + "#logout", "Log Out a Device", requester -> choose(devices, requester)));
    }

    private static CompletionStage<AdHocStep> show(AccountDevices devices, FullJid requester) {
        List<Device> all = devices.list(requester.bareJid());
        String[] lines = all.stream().map(device -> label(device, requester)).toArray(String[]::new);
        List<Field> fields = new ArrayList<>(List.of(Field.of(Field.Kind.TEXT_MULTI, DEVICES, "Devices", lines)));
        all.forEach(device -> fields.add(details(device, requester)));
        return AdHocStep.done(DataForm.result(NAMESPACE, fields));
    }

    /** Returns a hidden field with the state, the description and the time of the token, which the page /devices translates. */
    private static Field details(Device device, FullJid requester) {
        String state = device.resources().contains(requester.resource())
                ? "current"
                : device.resources().isEmpty() ? "offline" : "online";
        List<String> values = List.of(state, device.description(), Objects.toString(device.tokenIssued(), ""));
        return new Field("device:" + device.name(), Field.Kind.HIDDEN, null, false, values, List.of());
    }

    private static CompletionStage<AdHocStep> choose(AccountDevices devices, FullJid requester) {
        List<Field.Option> others = devices.list(requester.bareJid()).stream()
                .filter(device -> !device.resources().contains(requester.resource()))
                .map(device -> new Field.Option(label(device, requester), device.name()))
                .toList();
        if (others.isEmpty()) {
            return report("No other device is logged in.");
        }
        Field field = Field.of(Field.Kind.LIST_MULTI, DEVICES, "Devices")
                .withOptions(others)
                .asRequired();
        DataForm form = DataForm.of(
                DataForm.Type.FORM,
                NAMESPACE,
                "Logging Out Devices",
                "The selected devices lose their sessions, login tokens and push notifications.",
                List.of(field));
        Set<String> offered = others.stream().map(Field.Option::value).collect(Collectors.toSet());
        return AdHocStep.ask(form, submitted -> {
            Set<String> chosen = Set.copyOf(submitted.values(DEVICES));
            return chosen.isEmpty() || !offered.containsAll(chosen)
                    ? AdHocStep.badPayload("select at least one of the listed devices")
                    : devices.logOut(requester.bareJid(), chosen)
                            .thenCompose(
                                    done -> report(
                                            "Logged out. A device that has stored your password can log in again, so change the password if the device is lost."))
                            .exceptionallyCompose(failure -> AdHocStep.refused(CommitFailureStanzaErrors.error(
                                    failure, "the logout was not confirmed; try again")));
        });
    }

    private static CompletionStage<AdHocStep> report(String text) {
        return AdHocStep.done(
                DataForm.result(NAMESPACE, List.of(Field.of(Field.Kind.TEXT_SINGLE, "result", "Result", text))));
    }

    private static String label(Device device, FullJid requester) {
        List<String> facts = new ArrayList<>();
        if (device.resources().contains(requester.resource())) {
            facts.add("this device");
        } else {
            facts.add(device.resources().isEmpty() ? "offline" : "online");
        }
        if (device.push()) {
            facts.add("push notifications");
        }
        if (device.tokenIssued() != null) {
            facts.add("login token from " + device.tokenIssued());
        }
        return (device.description().isEmpty() ? device.name() : device.description()) + " (" + String.join(", ", facts)
                + ")";
    }

    /** A command that the sessions of registered accounts may execute. */
    private record Command(
            FeatureServices services, String node, String title, Function<FullJid, CompletionStage<AdHocStep>> first)
            implements AdHocCommand {
        @Override
        public boolean permits(Jid requester) {
            String account = requester.bare().toString();
            return requester instanceof FullJid
                    && services.domains().test(requester.domain())
                    && services.accounts().isRegistered(account);
        }

        @Override
        public CompletionStage<AdHocStep> begin(Jid requester) {
            return first.apply((FullJid) requester);
        }
    }
}
