/**
 * What the message archives of accounts and rooms share (XEP-0313): queries, results, IDs and the stored form.
 */
@NullMarked
package org.trestle.xmpp.archive;

import org.jspecify.annotations.NullMarked;
