package org.trestle.node.web.v1;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.auth.ErrorCategory;
import org.trestle.net.http.HttpAnswer;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.TerminalEscaper;
import org.trestle.xmpp.xml.Element;

/** An error that is returned as a {@code failureDetails} element. */
final class ApiV1Exception extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient HttpResponseStatus status;
    private final transient Element.Builder detail;

    private ApiV1Exception(HttpResponseStatus status, Element.Builder detail, String message) {
        super(message);
        this.status = status;
        this.detail = detail;
    }

    /** Returns the error for an unknown ID or path. */
    static ApiV1Exception unrecognized() {
        return new ApiV1Exception(
                HttpResponseStatus.NOT_FOUND, XmlResponses.of("unrecognizedObject"), "there is no such resource");
    }

    /** Returns the error for an invalid field. {@code error} is the machine-readable code. */
    static ApiV1Exception parameter(String name, String error, String message) {
        return new ApiV1Exception(
                HttpResponseStatus.BAD_REQUEST,
                XmlResponses.of("parameterError")
                        .attribute("parameter", TerminalEscaper.of(name))
                        .attribute("error", error),
                message);
    }

    static ApiV1Exception operation(HttpResponseStatus status, String message) {
        return new ApiV1Exception(status, XmlResponses.of("invalidOperation"), message);
    }

    static ApiV1Exception of(ConsoleException refused) {
        String message = String.valueOf(refused.getMessage());
        if (refused.category() == ErrorCategory.MISSING) {
            return unrecognized();
        }
        return refused.category() == ErrorCategory.BUSY
                ? busy(message)
                : operation(
                        refused.category() == ErrorCategory.CONFLICT
                                ? HttpResponseStatus.CONFLICT
                                : HttpResponseStatus.BAD_REQUEST,
                        message);
    }

    static ApiV1Exception busy(String message) {
        return new ApiV1Exception(HttpResponseStatus.SERVICE_UNAVAILABLE, XmlResponses.of("databaseNotReady"), message);
    }

    /** Returns the response, with the machine-readable element first and the description after it. */
    HttpAnswer answer() {
        return XmlResponses.answer(
                status,
                XmlResponses.of("failureDetails")
                        .child(detail.build())
                        .child("description", TerminalEscaper.of(String.valueOf(getMessage()))));
    }
}
