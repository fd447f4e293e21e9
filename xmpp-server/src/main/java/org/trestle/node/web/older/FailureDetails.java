package org.trestle.node.web.older;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.auth.Obstacle;
import org.trestle.net.http.HttpAnswer;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;
import org.trestle.xmpp.xml.Element;

/** An error that is returned as a {@code failureDetails} element. */
final class FailureDetails extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient HttpResponseStatus status;
    private final transient Element.Builder detail;

    private FailureDetails(HttpResponseStatus status, Element.Builder detail, String message) {
        super(message);
        this.status = status;
        this.detail = detail;
    }

    /** Returns the error for an unknown ID or path. */
    static FailureDetails unrecognized() {
        return new FailureDetails(
                HttpResponseStatus.NOT_FOUND, Xml.of("unrecognizedObject"), "there is no such resource");
    }

    /** Returns the error for an invalid field. {@code error} is the machine-readable code. */
    static FailureDetails parameter(String name, String error, String message) {
        return new FailureDetails(
                HttpResponseStatus.BAD_REQUEST,
                Xml.of("parameterError")
                        .attribute("parameter", Printable.of(name))
                        .attribute("error", error),
                message);
    }

    static FailureDetails operation(HttpResponseStatus status, String message) {
        return new FailureDetails(status, Xml.of("invalidOperation"), message);
    }

    static FailureDetails of(ConsoleException refused) {
        String message = String.valueOf(refused.getMessage());
        if (refused.obstacle() == Obstacle.MISSING) {
            return unrecognized();
        }
        return refused.obstacle() == Obstacle.BUSY
                ? busy(message)
                : operation(
                        refused.obstacle() == Obstacle.CONFLICT
                                ? HttpResponseStatus.CONFLICT
                                : HttpResponseStatus.BAD_REQUEST,
                        message);
    }

    static FailureDetails busy(String message) {
        return new FailureDetails(HttpResponseStatus.SERVICE_UNAVAILABLE, Xml.of("databaseNotReady"), message);
    }

    /** Returns the response, with the machine-readable element first and the description after it. */
    HttpAnswer answer() {
        return Xml.answer(
                status,
                Xml.of("failureDetails")
                        .child(detail.build())
                        .child("description", Printable.of(String.valueOf(getMessage()))));
    }
}
