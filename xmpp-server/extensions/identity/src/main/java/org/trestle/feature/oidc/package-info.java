/**
 * Single sign-on through an OpenID Connect provider: signing in, the sessions of browsers, the API for device passwords, the
 * periodic confirmation of people, and the commands, alarm and checks for them.
 */
@NullMarked
package org.trestle.feature.oidc;

import org.jspecify.annotations.NullMarked;
