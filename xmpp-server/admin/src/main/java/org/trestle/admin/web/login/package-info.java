/**
 * Authentication and authorization for HTTP. Users added with {@code xmpp admin add} have full access, operator
 * accounts have the access of their role, and all others can use only the public routes. A route restricts access with
 * {@link org.trestle.admin.web.login.AdminAuthenticator#authorize}.
 *
 * <b>Scripts</b> send Basic authentication (RFC 7617) with each request. The user name is an operator account, a JID,
 * or the local part of a JID in the primary domain. The password is verified as on the client port, under the same rate
 * limits.
 *
 * <b>Pages</b> log in once:
 *
 * <ul>
 * <li>{@code POST /api/login} takes {@code user} and {@code password} as a JSON object or a form. It returns 200,
 *     {@code {"success":true,"user":"admin@example.com","role":"admin"}} and an HttpOnly cookie. The session ends after
 *     12 hours, on {@code POST /api/logout}, when the {@link org.trestle.admin.web.login.BrowserKey} is replaced, when the
 *     password or the role changes, or when the account is deleted or disabled.
 *     A logout also ends the account's sessions that the same browser may have at other addresses. A session is valid on all nodes, unless it was created without a quorum, which {@code note} then reports.
 * <li>{@code GET /api/login} returns the same object to a caller who is logged in, and 401 otherwise.
 * <li>Every request from a page has the header {@code X-Trestle: 1}. A modifying request without this header or a
 *     same-origin {@code Origin} header is rejected as possible CSRF. The header also suppresses the browser's password
 *     dialog.
 * </ul>
 *
 * <p>Errors are {@code {"success":false,"error":"..."}} with a message for the user. The status is 400 for an invalid
 * request, 401 for missing or wrong credentials, 403 for insufficient permissions or a cross-site request, 429 after
 * too many failed logins, and 503 when the node is busy.
 */
@NullMarked
package org.trestle.admin.web.login;

import org.jspecify.annotations.NullMarked;
