/** Tests of imports from other XMPP servers. */
@NullMarked
package org.trestle.deploy.migration;

import org.jspecify.annotations.NullMarked;
