/**
 * Black-box tests of complete nodes. They run processes of the distribution, with third-party clients as users and
 * plain sockets as call bridges.
 */
@NullMarked
package org.trestle.deploy;

import org.jspecify.annotations.NullMarked;
