package org.trestle.feature.admin;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** The commands for announcements, the message of the day and the welcome message (XEP-0133 4.23 to 4.28). */
final class NoticeCommands {
    /** The maximum length of a text in characters. */
    private static final int MAX_TEXT_CHARS = 2_000;

    private final Tables tables;
    private final Announcer announcer;
    private final Predicate<Jid> managers;

    NoticeCommands(FeatureContext context, AdminRights rights) {
        this.tables = context.services().cluster().tables();
        this.announcer = new Announcer(context);
        this.managers = rights::manager;
    }

    List<AdminCommand> all() {
        return List.of(
                new AdminCommand(
                        "announce",
                        "Send Announcement to Online Users",
                        managers,
                        requester -> text(
                                "Making an Announcement",
                                "announcement",
                                List.of(),
                                announcement ->
                                        announcer.announce(announcement).thenCompose(count -> AdHocStep.done(null)))),
                new AdminCommand(
                        "set-motd",
                        "Set Message of the Day",
                        managers,
                        requester -> notice("Setting the Message of the Day", ClusterWideSetting.MOTD)),
                new AdminCommand(
                        "edit-motd",
                        "Edit Message of the Day",
                        managers,
                        requester -> notice("Editing the Message of the Day", ClusterWideSetting.MOTD)),
                new AdminCommand(
                        "delete-motd",
                        "Delete Message of the Day",
                        managers,
                        requester -> without(ClusterWideSetting.MOTD)),
                new AdminCommand(
                        "set-welcome",
                        "Set Welcome Message",
                        managers,
                        requester -> notice("Setting the Welcome Message", ClusterWideSetting.WELCOME)),
                new AdminCommand(
                        "delete-welcome",
                        "Delete Welcome Message",
                        managers,
                        requester -> without(ClusterWideSetting.WELCOME)));
    }

    private CompletionStage<AdHocStep> notice(String title, ClusterWideSetting<String> setting) {
        String now = setting.get(tables);
        return text(
                title,
                setting.name(),
                now == null ? List.of() : now.lines().toList(),
                text -> AdminForms.reported(setting.set(tables, text).thenCompose(done -> AdHocStep.done(null))));
    }

    private CompletionStage<AdHocStep> without(ClusterWideSetting<String> setting) {
        return AdminForms.reported(setting.set(tables, null).thenCompose(done -> AdHocStep.done(null)));
    }

    private static CompletionStage<AdHocStep> text(
            String title, String var, List<String> now, Function<String, CompletionStage<AdHocStep>> then) {
        Field field = new Field(var, Field.Kind.TEXT_MULTI, "The text", true, now, List.of());
        return AdminForms.form(title, "At most " + MAX_TEXT_CHARS + " characters.", List.of(field), form -> {
            String text = String.join("\n", form.values(var));
            return text.length() > MAX_TEXT_CHARS
                    ? AdHocStep.badPayload("the text has " + text.length() + " characters, more than " + MAX_TEXT_CHARS)
                    : then.apply(text);
        });
    }
}
