// node_modules/preact/dist/preact.mjs
var n;
var t;
var r;
var i;
var f;
var u;
var o;
var e;
var l;
var c;
var a;
var s;
var h = /* @__PURE__ */ Symbol.for("pv");
var p = {};
var y = [];
var v = /^m(i|n|o|s|text|space)$/;
var w = Array.isArray;
var d = y.slice;
var _ = Object.assign;
function g(n3) {
  n3 && n3.parentNode && n3.remove();
}
function m(r3, i3, f5, u3, o4) {
  var e3 = { type: r3, props: i3, key: f5, ref: u3, __k: null, __: null, __b: 0, __e: null, __c: null, constructor: h, __v: o4 || ++t, __i: -1, __u: 0 };
  return !o4 && n.vnode && n.vnode(e3), e3;
}
function $(n3) {
  return n3.children;
}
function x(n3, t7) {
  this.props = n3, this.context = t7, this.__g = 0;
}
function S(n3, t7) {
  if (null != t7) {
    for (var r3; t7 < n3.__k.length; t7++) if ((r3 = n3.__k[t7]) && r3.__e) return r3.__e;
    if ("function" != typeof n3.type || n3.props.__P) return null;
  }
  return n3.__ && S(n3.__, n3.__i + 1);
}
function C(t7) {
  (8 & t7.__g || (t7.__g |= 8, i.push(t7), u++)) && f == n.debounceRendering || ((f = n.debounceRendering) || queueMicrotask)(j);
}
function j() {
  try {
    for (var t7, r3, e3, l3, c3, a4, s3, p3 = 1; i.length; ) if (n.__k && n.__k(), i.length > p3 && i.sort(o), t7 = i.shift(), p3 = i.length, t7 && 8 & t7.__g && (c3 = t7.__P) && (l3 = (r3 = t7.__v).__e, a4 = [], s3 = [], (e3 = _({ constructor: h }, r3)).__v = r3.__v + 1, n.vnode && n.vnode(e3), N(c3, e3, r3, t7.__n, c3.namespaceURI, 32 & r3.__u ? [l3] : null, a4, l3 || S(r3), 32 & r3.__u, s3), e3.__v = r3.__v, e3.__.__k[e3.__i] = e3, B(a4, e3, s3), r3.__ = r3.__e = null, e3.__e != l3)) for (; (e3 = e3.__) && e3.__c && !e3.props.__P; ) e3.__e = null, e3.__k.some(function(n3) {
      return n3 && (e3.__e = n3.__e);
    });
  } finally {
    (u = i.length) && (f || queueMicrotask)(j);
  }
}
function L(n3, t7, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
  var s3, h3, v3, d3, _3, g3, k2, b = i3.__k || y;
  for (w(t7) || (t7 = [t7]), l3 = H(r3, t7, b, l3, g3 = t7.length), s3 = 0; s3 < g3; s3++) null != (v3 = r3.__k[s3]) && (h3 = ~v3.__i && b[v3.__i] || p, v3.__i = s3, k2 = N(n3, v3, h3, f5, u3, o4, e3, l3, c3, a4), d3 = v3.__e, (h3.ref != v3.ref || 8 & h3.__u) && (h3.ref && E(h3.ref, null, v3, h3), v3.ref && a4.push(v3.ref, v3.__c || d3, v3)), _3 = _3 || d3, !(4 & v3.__u) || v3.__v && l3 && l3 == h3.__e && "function" == typeof v3.type ? "function" == typeof v3.type && void 0 !== k2 ? l3 = k2 : d3 && (l3 = d3.nextSibling) : l3 = I(v3, l3, n3, !h3.__v), h3.__ && (h3.__ = h3.__e = null), v3.__u &= -21);
  return r3.__e = _3, l3;
}
function H(n3, t7, r3, i3, f5) {
  var u3, o4, e3, l3, c3, a4, s3, p3, y3, v3 = r3.length, d3 = v3, _3 = 0, g3 = 0, k2 = n3.__k = Array(f5);
  for (u3 = 0; u3 < f5; u3++) null != (o4 = t7[u3]) && "boolean" != typeof o4 && "function" != typeof o4 ? ("object" != typeof o4 || o4.constructor === String ? o4 = k2[u3] = m(null, o4) : w(o4) ? o4 = k2[u3] = m($, { children: o4 }) : o4.constructor === h && o4.__b ? o4 = k2[u3] = m(o4.type, o4.props, o4.key, o4.ref, o4.__v) : k2[u3] = o4, l3 = u3 + _3, o4.__ = n3, o4.__b = n3.__b + 1, e3 = null, ~(c3 = o4.__i = A(o4, r3, l3, d3)) && (d3--, (e3 = r3[c3]) && (e3.__u |= 2)), e3 && e3.__v ? (o4.__u |= 16, c3 == l3 - 1 ? _3-- : c3 == l3 + 1 ? _3++ : c3 != l3 && (c3 > l3 ? _3-- : _3++, g3 = 1)) : (~c3 || (f5 > v3 ? _3-- : f5 < v3 && _3++), "function" != typeof o4.type && (o4.__u |= 4))) : k2[u3] = null;
  if (g3) {
    for (a4 = [], s3 = [], u3 = 0; u3 < f5; u3++) if ((o4 = k2[u3]) && 16 & o4.__u) {
      for (_3 = 0, p3 = a4.length; _3 < p3; ) a4[y3 = _3 + p3 >> 1] < o4.__i ? _3 = y3 + 1 : p3 = y3;
      a4[_3] = o4.__i, s3[u3] = _3 + 1;
    }
    for (_3 = a4.length; u3--; ) s3[u3] && (s3[u3] == _3 ? _3-- : k2[u3].__u |= 4);
  }
  if (d3) for (u3 = 0; u3 < v3; u3++) !(e3 = r3[u3]) || 2 & e3.__u || (e3.__e == i3 && (i3 = S(e3)), F(e3, e3));
  return i3;
}
function I(n3, t7, r3, i3) {
  var f5, u3, o4, e3, l3;
  if ("function" == typeof n3.type) {
    if (n3.props.__P) return t7;
    if (f5 = n3.__k) for (u3 = 0; u3 < f5.length; u3++) (o4 = f5[u3]) && (o4.__ = n3, t7 = I(o4, t7, r3, false));
    return t7;
  }
  for (t7 && !t7.parentNode && (t7 = S(n3)) && !t7.parentNode && (t7 = null), e3 = n3.__e, l3 = t7; l3 && 8 == l3.nodeType; ) l3 = l3.nextSibling;
  for (e3 != l3 && (!i3 && r3.moveBefore && e3.parentNode ? r3.moveBefore(e3, t7) : r3.insertBefore(e3, t7 || null)), t7 = e3; (t7 = t7 && t7.nextSibling) && 8 == t7.nodeType && !t7.data.startsWith("$s"); ) ;
  return t7;
}
function A(n3, t7, r3, i3) {
  var f5, u3 = n3.key, o4 = n3.type, e3 = t7[r3], l3 = e3 && !(2 & e3.__u);
  if (null === e3 && null == u3 || l3 && u3 == e3.key && o4 == e3.type) return r3;
  if (i3 > (l3 ? 1 : 0)) {
    for (f5 = r3 - 1; f5 >= 0; f5--) if ((e3 = t7[f5]) && !(2 & e3.__u) && u3 == e3.key && o4 == e3.type) return f5;
    for (f5 = r3 + 1; f5 < t7.length; f5++) if ((e3 = t7[f5]) && !(2 & e3.__u) && u3 == e3.key && o4 == e3.type) return f5;
  }
  return -1;
}
function O(n3, t7, r3) {
  null == r3 && (r3 = ""), "-" == t7[0] ? n3.setProperty(t7, r3) : n3[t7] = r3;
}
function P(n3, t7, r3, i3, f5) {
  var u3, o4;
  if ("style" == t7) if ("string" == typeof r3) n3.style.cssText = r3;
  else {
    if ("string" == typeof i3 && (n3.style.cssText = i3 = ""), i3) for (t7 in i3) r3 && t7 in r3 || O(n3.style, t7);
    if (r3) for (t7 in r3) i3 && r3[t7] === i3[t7] || O(n3.style, t7, r3[t7]);
  }
  else if ("o" == t7[0] && "n" == t7[1]) "function" != typeof r3 && (r3 = null), (n3.__e || (n3.__e = {}))[t7] = r3, r3 && "function" == typeof i3 || (o4 = a[t7] || (a[t7] = T(t7)), (n3.__a || (n3.__a = {}))[t7] = c, u3 = t7 != (t7 = t7.replace(l, "$1")), (t7 = t7.slice(2))[0] < "a" && (t7 = t7.toLowerCase()), r3 ? n3.addEventListener(t7, o4, u3) : n3.removeEventListener(t7, o4, u3));
  else {
    if ("http://www.w3.org/2000/svg" == f5) t7 = t7.replace(/xlink(H|:h)/, "h").replace(/sName$/, "s");
    else if ("width" != t7 && "height" != t7 && "href" != t7 && "list" != t7 && "form" != t7 && "tabIndex" != t7 && "download" != t7 && "rowSpan" != t7 && "colSpan" != t7 && "role" != t7 && "popover" != t7 && t7 in n3) try {
      return void (n3[t7] = null == r3 ? "" : r3);
    } catch (n4) {
    }
    if ("function" == typeof r3) return;
    null == r3 || false === r3 && "-" != t7[4] ? n3.removeAttribute(t7) : n3.setAttribute(t7, "popover" == t7 && 1 == r3 ? "" : r3);
  }
}
function T(t7) {
  return function(r3) {
    var i3 = this.__e;
    if (i3) {
      if (i3 = i3[t7], null == r3[e]) r3[e] = c++;
      else if (r3[e] < this.__a[t7]) return;
      return i3(n.event ? n.event(r3) : r3);
    }
  };
}
function N(t7, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
  var s3, p3, v3, w2, d3, k2, b, m3, M, C3, j3, H2, I2, q, A3, O3, P3, T2, N2 = r3.type;
  if (r3.constructor !== h) return null;
  128 & i3.__u && (c3 = 32 & i3.__u, s3 = i3.__c.__z) && (r3.__u |= c3, p3 = o4 = [], 8 == s3.nodeType ? l3 = V(s3, o4) : o4.push(s3), l3 = o4[0] || l3), (s3 = n.__b) && s3(r3);
  n: if ("function" == typeof N2) {
    v3 = e3.length;
    try {
      if (m3 = r3.props, M = (s3 = N2.prototype) && s3.render, C3 = (s3 = N2.contextType) && f5[s3.__c], j3 = s3 ? C3 ? C3.props.value : s3.__ : f5, (w2 = i3.__c) ? (r3.__c = w2, 2 & w2.__g && (w2.__g |= 1)) : (M ? r3.__c = w2 = new N2(m3, j3) : (r3.__c = w2 = new x(m3, j3), w2.constructor = N2, w2.render = G), C3 && C3.sub(w2), w2.state || (w2.state = {}), w2.__n = f5, w2.__g |= 8, w2.__h = [], w2.__k = []), M && (w2.__s || (w2.__s = w2.state), N2.getDerivedStateFromProps && (w2.__s == w2.state && (w2.__s = _({}, w2.__s)), _(w2.__s, N2.getDerivedStateFromProps(m3, w2.__s)))), d3 = w2.props, k2 = w2.state, w2.__v = r3, i3.__c) {
        if (m3 !== d3 && M && !N2.getDerivedStateFromProps && w2.componentWillReceiveProps && w2.componentWillReceiveProps(m3, j3), r3.__v == i3.__v && !(8 & w2.__g) || !(4 & w2.__g) && w2.shouldComponentUpdate && false === w2.shouldComponentUpdate(m3, w2.__s, j3)) {
          r3.__v != i3.__v && (w2.props = m3, w2.state = w2.__s, w2.__g &= -9), r3.__e = i3.__e, r3.__k = i3.__k, r3.__k.some(function(n3) {
            n3 && (n3.__ = r3);
          }), y.push.apply(w2.__h, w2.__k), w2.__k = [], w2.__h.length && e3.push(w2), l3 = S(i3);
          break n;
        }
        w2.componentWillUpdate && w2.componentWillUpdate(m3, w2.__s, j3), M && w2.componentDidUpdate && w2.__h.push(function() {
          w2.componentDidUpdate(d3, k2, b);
        });
      } else M && !N2.getDerivedStateFromProps && w2.componentWillMount && w2.componentWillMount(), M && w2.componentDidMount && w2.__h.push(w2.componentDidMount);
      w2.context = j3, w2.props = m3, w2.__P = t7, w2.__g &= -5, H2 = n.__r, I2 = M ? 1 : 25;
      do {
        w2.__g &= -9, H2 && H2(r3), s3 = w2.render(w2.props, w2.state = w2.__s, w2.context);
      } while (8 & w2.__g && --I2);
      M && (y.push.apply(w2.__h, w2.__k), w2.__k = []), w2.state = w2.__s, w2.getChildContext && (f5 = _({}, f5, w2.getChildContext())), M && i3.__c && w2.getSnapshotBeforeUpdate && (b = w2.getSnapshotBeforeUpdate(d3, k2)), q = s3 && s3.type === $ && null == s3.key ? s3.props.children : s3, m3.__P && (s3 = l3, u3 = (t7 = m3.__P).namespaceURI, c3 = o4 = null, i3.props && i3.props.__P != t7 && (i3.__k.some(function(n3) {
        n3 && F(n3, n3);
      }), i3.__k = null), l3 = i3.__k && S(i3, 0)), l3 = L(t7, q, r3, i3, f5, u3, o4, e3, l3, c3, a4), m3.__P && (r3.__e = null, l3 = s3), r3.__u &= -161, p3 && p3.some(g), w2.__h.length && e3.push(w2), 1 & w2.__g && (w2.__g &= -4);
    } catch (t8) {
      if (e3.length = v3, r3.__v = null, c3 || o4) if (t8 && t8.then) {
        if (r3.__u |= 128 | c3, o4) {
          for (~(P3 = o4.indexOf(l3 || void 0)) || (P3 = o4.length); (T2 = o4[P3 - 1]) && 8 == T2.nodeType; ) P3--;
          for (; P3 < o4.length; P3++) if (T2 = o4[P3]) if (o4[P3] = null, A3) {
            if (T2 == O3) break;
          } else {
            if (8 != T2.nodeType) break;
            T2.data.startsWith("$s") && (O3 = V(A3 = T2));
          }
        }
        if (!A3) {
          for (; l3 && 8 == l3.nodeType && l3.nextSibling; ) l3 = l3.nextSibling;
          A3 = l3;
        }
        (s3 = V(A3 = r3.__c.__z || (r3.__c.__z = A3))) ? (r3.__e = A3, l3 = s3) : r3.__e = l3, l3 = l3 && l3.nextSibling;
      } else o4 && o4.some(g);
      else r3.__e = i3.__e;
      r3.__k || (r3.__k = i3.__k || []), r3.__k.some(function(n3) {
        n3 && (n3.__ = r3);
      }), t8 && t8.then || z(r3), (s3 = i3.__c) && s3.__v != r3 && ((r3.__c = s3).__v = r3), n.__e(t8, r3, i3);
    }
  } else l3 = r3.__e = D(i3.__e, r3, i3, f5, u3, o4, e3, c3, a4, t7);
  return (s3 = n.diffed) && s3(r3), l3;
}
function V(n3, t7) {
  if (n3 && 8 == n3.nodeType && n3.data.startsWith("$s")) for (var r3 = 1; n3 = n3.nextSibling; ) {
    if (8 == n3.nodeType) {
      if (n3.data.startsWith("$s")) r3++;
      else if (n3.data.startsWith("/$s") && !--r3) return n3;
    }
    t7 && t7.push(n3);
  }
}
function z(n3) {
  n3 && (n3.__c && (n3.__c.__g |= 4), n3.__k && n3.__k.some(z));
}
function B(t7, r3, i3) {
  for (var f5 = 0; f5 < i3.length; ) E(i3[f5++], i3[f5++], i3[f5++]);
  n.__c && n.__c(r3, t7), t7.some(function(r4) {
    try {
      t7 = r4.__h, r4.__h = [], t7.some(function(n3) {
        n3.call(r4);
      });
    } catch (t8) {
      n.__e(t8, r4.__v);
    }
  });
}
function D(t7, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
  var s3, h3, y3, w2, _3, k2, b, m3, M = i3.props || p, $2 = r3.props, x3 = r3.type;
  if ("svg" == x3 ? u3 = "http://www.w3.org/2000/svg" : "math" == x3 ? u3 = "http://www.w3.org/1998/Math/MathML" : u3 || (u3 = "http://www.w3.org/1999/xhtml"), o4) {
    for (s3 = 0; s3 < o4.length; s3++) if ((_3 = o4[s3]) && (x3 ? _3.localName == x3 : 3 == _3.nodeType)) {
      t7 = _3, o4[s3] = null;
      break;
    }
  }
  if (!t7) {
    if (m3 = a4.ownerDocument || document, !x3) return m3.createTextNode($2);
    t7 = m3.createElementNS(u3, x3, $2.is ? $2 : a4), l3 && (n.__m && n.__m(r3, o4), l3 = false), o4 = null;
  }
  if (x3) {
    if (a4 = "template" == x3 && t7.content || t7, o4 = "textarea" == x3 && null != $2.defaultValue ? null : o4 && d.call(a4.childNodes), !l3 && o4) for (M = {}, s3 = 0; s3 < t7.attributes.length; s3++) M[(_3 = t7.attributes[s3]).name] = _3.value;
    for (s3 in M) _3 = M[s3], "dangerouslySetInnerHTML" == s3 ? y3 = _3 : "children" == s3 || s3 in $2 || "value" == s3 && "defaultValue" in $2 || "checked" == s3 && "defaultChecked" in $2 || P(t7, s3, null, _3, u3);
    for (s3 in $2) _3 = $2[s3], "children" == s3 ? w2 = _3 : "dangerouslySetInnerHTML" == s3 ? h3 = _3 : "value" == s3 ? k2 = _3 : "checked" == s3 ? b = _3 : l3 && "function" != typeof _3 || M[s3] === _3 || P(t7, s3, _3, M[s3], u3);
    h3 ? (l3 || y3 && (h3.__html == y3.__html || h3.__html == t7.innerHTML) || (t7.innerHTML = h3.__html), r3.__k = []) : (y3 && (t7.textContent = ""), ("foreignObject" == x3 || "http://www.w3.org/1998/Math/MathML" == u3 && v.test(x3)) && (u3 = "http://www.w3.org/1999/xhtml"), L(a4, w2, r3, i3, f5, u3, o4, e3, o4 ? o4[0] : i3.__k && S(i3, 0), l3, c3), o4 && o4.some(g)), l3 && "textarea" != x3 || (s3 = "value", "progress" == x3 && null == k2 ? t7.removeAttribute(s3) : null == k2 || k2 === t7[s3] && ("progress" != x3 || k2) || P(t7, s3, k2, M[s3], u3), s3 = "checked", null != b && b != t7[s3] && P(t7, s3, b, M[s3], u3));
  } else M === $2 || l3 && t7.data == $2 || (t7.data = $2);
  return t7;
}
function E(t7, r3, i3, f5) {
  try {
    "function" == typeof t7 ? r3 ? r3.__x = t7(r3) || 1 : f5 && (f5 = f5.__c || f5.__e) && (r3 = f5.__x) && (f5.__x = null, "function" == typeof r3 ? r3() : t7(null)) : t7.current = r3;
  } catch (t8) {
    n.__e(t8, i3);
  }
}
function F(t7, r3, i3) {
  var f5, u3, o4, e3;
  if (n.unmount && n.unmount(t7), !(f5 = t7.ref) || f5.current && f5.current != t7.__e || E(f5, null, r3, t7), f5 = t7.__c) {
    if (f5.componentWillUnmount) try {
      f5.componentWillUnmount();
    } catch (t8) {
      n.__e(t8, r3);
    }
    f5.__P = f5.__n = null;
  }
  if (f5 = t7.__k) for (e3 = 0; e3 < f5.length; e3++) f5[e3] && F(f5[e3], r3, "function" != typeof t7.type || i3 && !t7.props.__P);
  i3 || ((f5 = t7.__c) && (f5 = f5.__z) && (u3 = V(f5, o4 = [])) && (f5 == t7.__e && o4.some(g), g(u3), g(f5)), g(t7.__e)), t7.__e = t7.__c = t7.__ = null;
}
function G(n3, t7, r3) {
  return this.constructor(n3, r3);
}
function J(t7, r3) {
  var i3, f5, u3, o4;
  n.__ && n.__(t7, r3), 9 == r3.nodeType && (r3 = r3.documentElement), f5 = (i3 = t7 && 32 & t7.__u) ? null : r3.__k, r3.__k = m($, { children: [t7] }), u3 = [], o4 = [], N(r3, r3.__k, f5 || p, p, r3.namespaceURI, f5 ? null : r3.firstChild ? d.call(r3.childNodes) : null, u3, f5 ? f5.__e : r3.firstChild, i3, o4), B(u3, r3.__k, o4), r3.__k.props.children = null;
}
n = { __e: function(n3, t7, r3, i3) {
  for (var f5, o4, e3; t7 = t7.__; ) if ((f5 = t7.__c) && (t7 = f5.__v) && !(1 & f5.__g)) {
    f5.__g |= 4;
    try {
      if ((e3 = (o4 = f5.constructor) && o4.getDerivedStateFromError) && f5.setState(o4.getDerivedStateFromError(n3)), f5.componentDidCatch && (f5.componentDidCatch(n3, i3 || {}), e3 = 1), e3 && 8 & f5.__g) return void (f5.__g |= 2);
    } catch (t8) {
      n3 = t8;
    }
  }
  throw u = 0, n3;
} }, t = 0, r = function(n3) {
  return null != n3 && n3.constructor === h;
}, x.prototype.setState = function(n3, t7) {
  var r3 = this.__s;
  r3 && r3 != this.state || (r3 = this.__s = _({}, this.state)), "function" == typeof n3 && (n3 = n3(_({}, r3), this.props)), n3 && (_(r3, n3), this.__v && (t7 && this.__k.push(t7), C(this)));
}, x.prototype.forceUpdate = function(n3) {
  this.__v && (this.__g |= 4, n3 && this.__h.push(n3), C(this));
}, x.prototype.render = $, i = [], u = 0, o = function(n3, t7) {
  return n3.__v.__b - t7.__v.__b;
}, e = /* @__PURE__ */ Symbol(), l = /(PointerCapture)$|Capture$/i, c = 0, a = {}, s = 0;

// node_modules/preact/hooks/dist/hooks.mjs
var t2;
var r2;
var u2;
var o2 = Object.is;
var i2 = 0;
var f2 = [];
var c2 = [];
var e2 = n;
var a2 = e2.__r;
var v2 = e2.diffed;
var l2 = e2.__c;
var h2 = e2.unmount;
function m2(n3) {
  var u3 = t2++;
  e2.__h && e2.__h(r2, u3, i2 || n3), i2 = 0;
  var o4 = r2.__H || (r2.__H = { __: [], __h: [] });
  return o4.__[u3] || (o4.__[u3] = {});
}
function s2(n3) {
  return i2 = 1, p2(D2, n3);
}
function p2(n3, t7, u3) {
  var i3, f5 = m2(2);
  return f5.t = n3, f5.__c || (f5.__ = [u3 ? u3(t7) : D2(void 0, t7), function(n4) {
    var t8 = (f5.__N || f5.__)[0], r3 = f5.t(t8, n4);
    o2(t8, r3) || (f5.__N = [r3, f5.__[1]], f5.__c.setState({}));
  }], f5.__c = r2, r2.__f || (r2.__f = true, r2.shouldComponentUpdate = (i3 = r2.shouldComponentUpdate, function(n4, t8, r3) {
    var u4 = this.__H;
    if (!u4) return true;
    var f6 = false, c3 = this.props != n4;
    if (u4.__.some(function(n5) {
      n5.__N && (f6 = true, o2(n5.__[0], n5.__N[0]) || (c3 = true));
    }), i3) {
      var e3 = i3.call(this, n4, t8, r3);
      return f6 ? e3 || c3 : e3;
    }
    return !f6 || c3;
  }))), f5.__;
}
function y2(n3, t7) {
  var u3 = m2(3);
  !e2.__s && C2(u3.__H, t7) && (u3.__P = true, u3.__ = n3, u3.u = t7, r2.__H.__h.push(u3));
}
function d2(n3, t7) {
  var u3 = m2(4);
  !e2.__s && C2(u3.__H, t7) && (u3.__P = false, u3.__ = n3, u3.u = t7, r2.__h.push(u3));
}
function _2(n3) {
  return i2 = 5, A2(function() {
    return { current: n3 };
  }, []);
}
function A2(n3, t7) {
  var r3 = m2(7);
  return C2(r3.__H, t7) && (r3.__ = n3(), r3.__H = t7), r3.__;
}
function F2(n3, t7) {
  return i2 = 8, A2(function() {
    return n3;
  }, t7);
}
function j2() {
  for (var n3 = m2(11), t7 = r2.__v; !n3.__; ) {
    var u3 = t7.__c || t7, o4 = u3.__m || !t7.__ && (u3.__m = ["P0", 0]);
    o4 && (n3.__ = o4[0] + "-" + o4[1]++), t7 = t7.__;
  }
  return n3.__;
}
function x2(n3) {
  for (var t7, r3 = [], u3 = function() {
    try {
      z2(t7);
    } catch (u4) {
      n3 ? e2.__e(u4, { __: (t7 = t7.__P) && t7.__v }) : (t7.__c = function() {
        throw u4;
      }, r3.push(t7));
    }
  }; t7 = c2.shift(); ) u3();
  c2 = r3;
}
function O2() {
  var n3;
  do {
    for (x2(1); n3 = f2.shift(); ) {
      var t7 = n3.__H;
      if (n3.__P && t7) try {
        t7.__h.some(z2), t7.__h.some(B2), t7.__h = [];
      } catch (r3) {
        t7.__h = [], e2.__e(r3, n3.__v);
      }
    }
  } while (c2.length);
}
e2.__k = x2, e2.__r = function(n3) {
  a2 && a2(n3);
  var u3 = n3.__c, o4 = u3.__H;
  o4 && (r2 == u3 ? u3.__h = [] : (o4.__h.some(z2), o4.__h.some(B2)), o4.__h = [], o4.__.some(function(n4) {
    n4.__N && (n4.__ = n4.__N), n4.u = n4.__N = void 0;
  })), r2 = u3, t2 = 0;
}, e2.diffed = function(n3) {
  v2 && v2(n3);
  var t7 = n3.__c;
  t7 && t7.__H && (t7.__H.__h.length && k(f2.push(t7)), t7.__H.__.some(function(n4) {
    n4.u && (n4.__H = n4.u);
  })), r2 = null;
}, e2.__c = function(n3, t7) {
  t7.some(function(n4) {
    try {
      n4.__h.some(z2), n4.__h = n4.__h.filter(function(n5) {
        return !n5.__ || B2(n5);
      });
    } catch (t8) {
      n4.__h = [function() {
        throw t8;
      }];
    }
  }), l2 && l2(n3, t7);
}, e2.unmount = function(n3) {
  h2 && h2(n3);
  var t7, r3, u3 = n3.__c;
  u3 && u3.__H && (u3.__H.__.some(function(u4) {
    try {
      if (u4.__P && u4.__c) {
        if (void 0 === r3) {
          for (r3 = n3.__; r3 && (!r3.__c || !r3.__c.__P); ) r3 = r3.__;
          r3 = r3 && r3.__c;
        }
        u4.__P = r3, k(c2.push(u4));
      } else z2(u4);
    } catch (n4) {
      t7 = n4;
    }
  }), u3.__H = void 0, t7 && e2.__e(t7, u3.__v));
};
var P2 = "function" == typeof requestAnimationFrame;
function g2(n3) {
  var t7 = function() {
    clearTimeout(r3), P2 && cancelAnimationFrame(u3), setTimeout(n3);
  }, r3 = setTimeout(t7, 35), u3 = P2 && requestAnimationFrame(t7);
}
function k(n3) {
  1 != n3 && u2 == e2.requestAnimationFrame || ((u2 = e2.requestAnimationFrame) || g2)(O2);
}
function z2(n3) {
  var t7 = n3.__c;
  "function" == typeof t7 && (n3.__c = void 0, t7());
}
function B2(n3) {
  n3.__c = n3.__();
}
function C2(n3, t7) {
  return !n3 || n3.length != t7.length || t7.some(function(t8, r3) {
    return !o2(t8, n3[r3]);
  });
}
function D2(n3, t7) {
  return "function" == typeof t7 ? t7(n3) : t7;
}

// src/live/cell.ts
var Source = class {
  listeners = /* @__PURE__ */ new Set();
  listen(listener) {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }
  notify() {
    for (const listener of [...this.listeners]) listener();
  }
};
var Cell = class extends Source {
  constructor(value) {
    super();
    this.value = value;
  }
  value;
  get() {
    return this.value;
  }
  set(value) {
    if (Object.is(value, this.value)) return;
    this.value = value;
    this.notify();
  }
};
function useSources(...sources) {
  const [, redraw] = s2({});
  y2(() => {
    const unsubscribers = sources.map((source) => source.listen(() => redraw({})));
    redraw({});
    return () => unsubscribers.forEach((end) => end());
  }, sources);
}
function useCell(cell) {
  useSources(cell);
  return cell.get();
}

// src/text/count.ts
var n2 = new Intl.NumberFormat().format;
var vms = (count2) => count2 === 1 ? "1 VM" : `${n2(count2)} VMs`;
var listed = (names, last = "and") => [names.slice(0, -1).join(", "), names.at(-1) ?? ""].filter(Boolean).join(` ${last} `);
var counted = (count2, noun) => `${n2(count2)} ${noun}${count2 === 1 ? "" : "s"}`;

// src/text/common.ts
var pages = {
  overview: "Overview",
  vms: "VMs",
  groups: "Groups",
  hosts: "Hosts",
  operations: "Operations",
  alerts: "Alerts",
  events: "Events",
  cost: "Cost",
  advice: "Advice",
  savings: "Savings",
  budgets: "Budgets",
  prices: "Prices",
  capacity: "Capacity",
  backups: "Backups",
  stores: "Stores",
  recovery: "Recovery",
  networks: "Networks",
  images: "Images",
  storage: "Storage",
  volumes: "Volumes",
  pools: "Pools",
  providers: "Providers",
  policies: "Policies",
  projects: "Projects",
  access: "Access",
  "sign-on": "Single sign-on",
  audit: "Audit",
  settings: "Settings",
  nodes: "Nodes",
  secrets: "Secrets",
  places: "Places"
};
var states = {
  underway: "running",
  rolled_back: "rolled back",
  done: "done",
  queued: "queued",
  running: "running",
  stuck: "stuck",
  unwinding: "unwinding",
  lost: "lost",
  asleep: "asleep",
  silent: "unreachable",
  unattended: "unattended",
  on_hold: "on hold",
  refused: "refused",
  known: "acknowledged",
  leader: "leader",
  voter: "voter",
  learner: "learner",
  joining: "joining",
  info: "info",
  warning: "warning",
  critical: "critical"
};
var kinds = {
  create: "Create",
  start: "Start",
  stop: "Stop",
  kill: "Power off",
  reboot: "Reboot",
  pause: "Pause",
  resume: "Resume",
  delete: "Delete",
  migrate: "Migrate",
  failover: "Fail over",
  drain: "Drain",
  probe: "Probe",
  restore: "Restore",
  notify: "Notify",
  snapshot: "Snapshot",
  rollback: "Roll back",
  attach: "Attach volume",
  detach: "Detach volume",
  batch: "Many VMs",
  reset: "Reset",
  rebuild: "Rebuild",
  move: "Move disks",
  backup: "Back up",
  restore_backup: "Restore backup",
  store_job: "Job in store",
  remote_migrate: "Migrate to another site",
  maintain: "Maintain hosts",
  rotate_ca: "Replace the CA",
  shut_down: "Shut down the cluster"
};
var shortcuts = [
  ["Ctrl K", "Find anything, or act on it: “reboot web-1”"],
  [".", "Open the menu of the focused VM or host"],
  ["/", "Filter the table"],
  ["c", "Create, where the page has something to create"],
  ["t", "Show exact times, or how long ago"],
  ["?", "Show these keys"]
];
var common = {
  pages,
  states,
  kinds,
  nav: {
    label: "Pages",
    menu: "Menu",
    find: "Search…",
    skip: "Skip to the page",
    signOut: "Sign out",
    scope: (project) => `Your credential is for the project ${project} only.`,
    closed: "This page is closed to you",
    granted: "Your credential is limited to VMs, and to some actions on them.",
    only: (actions2) => `only ${actions2.replaceAll(",", ", ")}`
  },
  help: { label: "Help", opens: "Opens the manual in a new tab", about: (rule) => `Help with ${rule}` },
  invitation: {
    title: "You are invited to NovaCron",
    what: "Accept to sign in and to get your credential. The link works only once.",
    replaces: (credential = "") => `This browser is signed in as ${credential}. It is then signed in with the new credential.`,
    accept: "Accept invitation",
    signIn: "Go to the sign-in",
    welcome: (name = "") => `Welcome, ${name}`,
    keep: "You are signed in. Keep this credential, for example in a password manager: you need it for the next sign-in, and it is not shown again.",
    fileHint: "For the CLI: “novacron context add NAME FILE”. The file signs you in here too.",
    open: "Open the dashboard"
  },
  signIn: {
    title: "Sign in to NovaCron",
    credential: "Credential",
    hint: "The access file that you were given, or the secret in it. “novacron dashboard” signs you in without either.",
    verb: "Sign in",
    codeRejected: "This link was used already or is older than two minutes. Get a new one, or sign in with a credential.",
    again: "Your session has ended",
    kept: "Sign in again to continue. What you typed is still there.",
    at: (issuer) => `Sign in with ${issuer}`,
    or: "or with a credential",
    refused: (reason) => `The identity provider did not sign you in: ${reason}`,
    project: "Project",
    projectHint: "You have roles in several projects. Choose one, and sign in again.",
    elsewhere: "Sign in on another page, then come back"
  },
  missing: { title: "There is no such page", what: (path) => `${path} leads nowhere. Use the navigation, or Ctrl K.` },
  lazy: { failed: "This page could not be loaded", reload: "Reload", why: "No node answered, or the cluster was upgraded while this was open." },
  freshness: {
    at: (time, ago2) => `As of ${time}, ${ago2}`,
    silent: "No node answers.",
    stalled: "No events arrive.",
    frozen: (names) => `Nothing can be changed: ${names.length ? `${listed(names)} ${names.length === 1 ? "is" : "are"} unreachable` : "no majority of the nodes responds"}.`,
    guests: "Guests keep running.",
    unread: "Parts of this page could not be read."
  },
  footer: {
    live: "Live",
    connecting: "Connecting…",
    lost: "No node answers. What you see may be outdated.",
    stalled: "No events arrive. What you see may be outdated.",
    frozen: (node) => `${node} answers, without a majority`,
    moreLosses: (count2) => `Further losses: ${count2}.`,
    dismiss: "Dismiss",
    noResponse: "No node has answered. Try again when the cluster is back.",
    other: (node) => `Continue at ${node}`,
    by: (node) => `${node} answers`,
    running: (count2) => count2 ? `${n2(count2)} in progress` : "Nothing in progress",
    nothing: "No operations yet.",
    all: "All operations",
    sample: "Sample: usage and prices are made up",
    computed: "The hosts and the cloud are simulated. NovaCron has computed all bills, forecasts and advice."
  },
  palette: { title: "Search", label: "A name, address, label or note" },
  keys: { title: "Keys", all: shortcuts },
  command: { label: "The same on the command line", copy: "Copy", copied: "Copied" },
  form: {
    optional: "optional",
    file: (label) => `${label}: choose a file`,
    cancel: "Cancel",
    close: "Close",
    save: "Save",
    delete: "Delete",
    busy: "One moment…",
    restored: "This form has edits that you made earlier and did not save. Cancel discards them.",
    kept: "I have stored it",
    download: (file) => `Download ${file}`,
    confirm: (name) => `Type “${name}” to confirm`,
    noQuorum: "Nothing can be changed without a majority of the nodes.",
    unreachable: "No node answers. Nothing was lost: try again when the cluster is back.",
    noNumber: "must be a number",
    noTime: "must be a time such as 500ms, 20s or 5m",
    noKey: "a line is not a public key; keys begin with ssh-ed25519, ssh-rsa or the like",
    noMs: "must be pairs such as frankfurt=30",
    noNics: "must be networks such as lab, each with options such as lab,address=10.200.0.5 or lab,bandwidth=100mbit",
    noEnd: "must be a time such as 8h or 7d",
    noCounts: "must be pairs such as shop=4",
    noPairs: "must have one KEY=VALUE on each line",
    comma: "A comma is part of the value. Put each pair on a line of its own.",
    size: (sizes) => `= ${sizes.join(", ")}`,
    small: (number) => `That is very small. For ${number} GiB, type ${number}G.`,
    noSize: "must be a size such as 2048, 512M or 2G"
  },
  review: {
    lossTitle: "This change takes something away",
    warningTitle: "Before you continue",
    nothingYet: "Nothing has been changed yet. If you continue:",
    losses: "Losses",
    warnings: "Warnings",
    more: (count2) => `And ${n2(count2)} more.`,
    back: "Go back",
    accept: "Continue anyway",
    proceed: "Continue",
    declined: "Nothing was changed."
  },
  merge: {
    both: (field, now2, typed) => `${field} is ${now2} now; you typed ${typed}.`,
    again: "Save again to set what you typed.",
    on: "on",
    off: "off",
    nothing: "empty"
  },
  table: {
    all: "Select all",
    pick: (name) => `Select ${name}`,
    filter: "Filter",
    filterHelp: "Words, state:running, image:debian*, or a label as KEY=VALUE; ! negates a term"
  },
  columns: {
    name: "Name",
    state: "State",
    host: "Host",
    project: "Project",
    cpus: "CPUs",
    use: "CPU usage",
    memory: "Memory",
    image: "Image",
    address: "Address",
    created: "Created",
    labels: "Labels",
    month: "A month"
  },
  candidates: {
    free: "Allocated",
    verdict: "Can it take the VM?",
    country: "Country",
    latency: "Round trip",
    here: "the VM is here",
    chosen: "would be chosen",
    fits: "yes",
    cpus: (free, all) => `${free} of ${all} CPUs free`,
    memory: (free, all) => `${free} of ${all} memory free`,
    rent: (machine, hour) => `rented ${machine}: ${hour}`
  }
};

// src/text/actions.ts
var verbs = { start: "Start", resume: "Resume", stop: "Stop", reboot: "Reboot", pause: "Pause", suspend: "Suspend", migrate: "Migrate", delete: "Delete" };
var effects = {
  start: "The guest boots, or continues if it is suspended.",
  resume: "The guest continues where it was paused.",
  stop: "The guest is asked to shut down. If it does not, it is powered off after a minute.",
  reboot: "The guest is shut down and started again. Changes that wait for the next start take effect.",
  pause: "The guest stops at once and keeps its memory. It does not respond until it is resumed.",
  suspend: "The guest's memory is saved to its storage, and the guest ends. Start continues it where it was, even after a reboot of its host.",
  migrate: "The guest keeps running while it is copied, with a short pause at the end.",
  delete: "The guest ends, and all its disks are deleted. This cannot be undone."
};
var hostVerbs = { cordon: "Cordon", drain: "Drain", uncordon: "Open", restore: "Restore", confirmDead: "Confirm the end of" };
var actions = {
  vmActions: {
    verbs,
    effects,
    title: (verb, name) => `${verb} ${name}?`,
    many: vms,
    names: (names, more) => names.join(", ") + (more > 0 ? ` and ${n2(more)} more` : ""),
    left: (count2) => `${n2(count2)} of the selected VMs are skipped: their state does not allow it.`,
    force: "Power off at once",
    forceHint: "The guest is not asked. Data that it has not written to disk is lost.",
    retained: "The guest ends. Its disks are kept for up to a day, unless their space is needed. Until then you can bring it back under Deleted VMs.",
    notRetained: (count2) => `The disks of ${n2(count2)} of them cannot be kept, and are deleted at once.`,
    now: "Delete the disks at once",
    nowHint: "This cannot be undone. Backups stay.",
    protected: "It is protected from deletion. To delete it, first turn that off under Change.",
    target: "Target",
    best: "The best host that fits",
    load: (host, load2) => `${host} (${load2} allocated)`,
    noTarget: "No other host can take it now. Placement says why.",
    cluster: (name) => `Cluster ${name}`,
    toCluster: "Its disks are copied while it runs. Then the guest shuts down, and starts in the other cluster. A passive copy stays here for 7 days.",
    moveDisks: "The VM is off: its disks move to the other host."
  },
  hostVerbs,
  hosts: {
    filter: "Filter hosts",
    count: (shown2, all) => shown2 === all ? `${n2(all)} in total` : `${n2(shown2)} of ${n2(all)}`,
    none: "No hosts yet. Add a machine, or a [[host]] section to a node's configuration.",
    zones: "Zones of providers",
    missing: "There is no such host.",
    parts: { summary: "Summary", balancing: "Balancing" },
    vms,
    of: (used, all) => `${used} of ${all}`,
    node: "Node",
    driver: "Driver",
    cpu: "CPU",
    pools: "Pools",
    can: "Supports",
    free: "Free disk space",
    allocated: "Allocated",
    allocatedOf: { cpu: "vCPUs allocated", memory: "Memory allocated", disk: "Disk allocated" },
    allocatedHint: "Of what VMs may get here, with overcommit.",
    add: "Add host",
    empty: "No VMs here.",
    fencing: "Fencing",
    far: "none: far",
    farFencing: "None: the host is far, so its guests run on if the line is cut",
    fencings: { none: "none", guard: "guard", watchdog: "guard and watchdog" },
    ended: "Guests ended",
    guarded: (others) => `those that may fail over, by the guard${others ? `; ${others === 1 ? "1 other" : `${n2(others)} others`} may still run` : ""}`,
    endedBy: { agent: "powered off by a fencing agent", person: "confirmed by a person" },
    meaning: {
      lost: "Its node does not answer, so the state of its VMs is unknown. They start elsewhere only once it is certain that their guests have ended.",
      away: "Its node was stopped on purpose and is expected back.",
      cordoned: "It gets no new VMs. Those on it stay.",
      draining: "Its VMs are migrating away.",
      drained: "No VM is left on it: it can be switched off.",
      emptying: "It is powered off once its VMs have migrated away.",
      asleep: "It is powered off. The cluster wakes it when it needs its capacity.",
      waking: "It is being powered on.",
      unattended: "No node drives it. Its VMs keep running."
    },
    cordon: "Cordon",
    cordonTitle: (name) => `Cordon ${name}?`,
    cordonEffect: "It gets no new VMs. Those on it stay and keep running.",
    uncordon: "Open for VMs",
    restore: "Restore",
    restoreHint: "Open it for VMs, and bring back those that the drain moved away",
    drain: "Drain",
    drainTitle: (name) => `Drain ${name}?`,
    drainEffect: (leave, stay) => leave + stay === 0 ? "No VMs are on it. It gets no new ones." : `${n2(leave)} of its VMs migrate to other hosts, running.${stay ? ` ${n2(stay)} cannot leave.` : ""} Restore brings them back.`,
    preview: "What happens to each VM",
    goesTo: "Goes to",
    stays: "stays",
    probe: "Check driver",
    probeHint: "See whether its driver answers, and how fast",
    confirm: "Confirm it is off",
    confirmTitle: (name) => `Is ${name} powered off?`,
    confirmEffect: "Look at the machine first. Its VMs that may fail over start elsewhere at once. If a guest still runs there, it runs twice and destroys its data.",
    remove: "Remove",
    removeTitle: (name) => `Remove ${name}?`,
    removeEffect: "The cluster forgets the host.",
    labelTitle: (name) => `Labels of ${name}`,
    labelHint: "One KEY=VALUE a line. VMs on the host stay where they are.",
    orphans: "Orphaned disks",
    orphansHint: "Their VMs started elsewhere without them, or are unknown to the cluster. They are kept until somebody deletes them.",
    deleteOrphan: (name) => `Delete the disks of ${name}?`,
    deleteOrphanEffect: (size) => `${size} are deleted for good. If a guest still runs with them, it ends.`,
    foreign: "VMs outside the cluster",
    foreignHint: "They run on this machine, and the cluster never touches them. Adopt shows what one would be like if the cluster took it over."
  },
  operations: {
    filter: "Filter operations",
    none: "No operations.",
    missing: "There is no such operation, or it ended long ago.",
    kind: "Operation",
    of: "Object",
    message: "Message",
    asked: "Requested",
    took: "Duration",
    nowOn: "VM is on",
    actions: "Actions",
    copied: (share2) => `${share2} copied`,
    batch: (kind) => `${kind} several VMs`,
    retry: "Retry",
    resume: "Resume step",
    retried: "The operation continues.",
    cancel: "Cancel",
    cancelTitle: (what) => `Cancel “${what}”?`,
    cancelVerb: "Cancel operation",
    letRun: "Let it run",
    cancelEffect: "What it has done so far is undone.",
    abandon: "Abandon",
    abandonTitle: (what) => `Abandon “${what}”?`,
    abandonEffect: "The operation stops at its current step. The previous desired state is restored.",
    queues: "Queues",
    class: "Class",
    running: "Running",
    waiting: "Waiting",
    workers: "Workers",
    priority: "Priority",
    failures: "Failures",
    policy: "Migration policy",
    partOf: "Part of",
    ended: "Ended",
    trace: "Trace",
    parts: (count2) => count2 === 1 ? "1 part" : `${n2(count2)} parts`
  },
  alerts: {
    filter: "Filter alerts",
    none: "No alerts.",
    severity: "Severity",
    about: "About",
    summary: "Summary",
    summaryHint: "One sentence for the notification.",
    since: "Since",
    acknowledge: "Acknowledge",
    acknowledged: (rule, name) => `${rule} ${name}: acknowledged`,
    silence: "Silence",
    silenceTitle: (name) => name ? `Silence alerts about ${name}` : "Silence alerts",
    changeSilence: (name) => `Change the silence ${name}`,
    silenceEffect: "Nobody is notified until it ends. The alerts stay visible here.",
    reason: "Reason",
    reasonHint: "For colleagues who wonder why it is quiet.",
    rule: "Rule",
    of: "About",
    ofHint: "The name of a VM, host or node; empty for all.",
    everything: "everything",
    allAlerts: "- (all alerts)",
    author: "By",
    until: "Ends",
    endSilence: "End",
    silenceEnded: (name) => `Silence ${name} has ended`,
    testReceivers: "Send a test alert",
    tested: (accepted) => `accepted by ${accepted.join(", ")}`,
    silences: "Silences",
    rules: "Rules",
    newRule: "New rule",
    changeRule: (name) => `Change the rule ${name}`,
    condition: "Fires when",
    lasts: "For",
    signal: "Signal",
    meaning: (of, value) => `For ${of === "cluster" ? "the" : "each"} ${of}: ${value}.`,
    units: { percent: "In percent.", days: "In days.", s: "In seconds.", ms: "In milliseconds." },
    test: "Test",
    testNames: [["above", "is above"], ["below", "is below"], ["rises", "rises by"], ["absent", "does not exist"]],
    tests: {
      above: (value) => `above ${value}`,
      below: (value) => `below ${value}`,
      rises: (value, within) => `rises by ${value} within ${within}`,
      absent: () => "is absent"
    },
    value: "Value",
    labelsHint: "Only VMs or hosts with all these labels: KEY=VALUE, one a line.",
    deleteRule: (name) => `Delete the rule ${name}?`,
    deleteRuleEffect: "Its alerts are resolved, and it raises none any more."
  }
};

// src/text/overview.ts
var abbreviate = (names) => names.length > 3 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", ");
var hosts = (count2) => count2 === 1 ? "1 host" : `${n2(count2)} hosts`;
var overview = {
  overview: {
    loading: "Looking…",
    healthy: "All is well.",
    unknown: "Not known.",
    frozen: "Nothing can be changed.",
    unreachable: (unreachable2, all) => unreachable2 ? `${unreachable2} of ${all} nodes are unreachable` : "No majority of the nodes responds",
    guests: "guests keep running",
    from: (time, ago2) => time ? `this page is from ${time}, ${ago2}` : "this page may be outdated",
    problemCount: (count2) => count2 === 1 ? "One thing needs attention." : `${n2(count2)} things need attention.`,
    problems: "What needs attention",
    sum: (leader, tolerance, ready, all, asleep = 0) => [
      all ? `${ready} of ${all} hosts ready${asleep ? `, ${asleep} asleep` : ""}` : "no hosts yet",
      leader ? `${leader} leads` : "no leader",
      tolerance === void 0 ? "" : tolerance ? `survives the loss of ${tolerance === 1 ? "1 node" : `${tolerance} nodes`}` : "no further node may fail"
    ].filter(Boolean).join(" · "),
    handled: (count2) => count2 === 1 ? "1 more alert is acknowledged or silenced" : `${n2(count2)} more alerts are acknowledged or silenced`,
    vms,
    hosts,
    hostTitle: (name, count2, load2) => `${name}: ${vms(count2)}, ${load2} allocated`,
    nodes: (count2) => count2 === 1 ? "1 node" : `${n2(count2)} nodes`,
    capacity: "Allocated of bookable",
    physical: (cpus, memory, disk) => `The hosts have ${cpus} CPUs, ${memory} of memory and ${disk} of disk.`,
    bookable: (closed, reserved) => {
      const without = [reserved && `a failover reserve of ${hosts(reserved)}`, closed && `the free capacity of ${hosts(closed)} that ${closed === 1 ? "takes" : "take"} no new VMs`].filter(Boolean);
      return `Bookable is what VMs can get, with overcommit${without.length ? `, and without ${without.join(" and ")}` : ""}.`;
    },
    cpus: "CPUs",
    memory: "Memory",
    disk: "Disk",
    answers: "responds",
    since: (time) => `since ${time}`,
    of: (part, whole) => `${part} of ${whole}`,
    rented: (count2) => !count2 ? "No rented machines" : count2 === 1 ? "1 rented machine" : `${n2(count2)} rented machines`,
    month: (price2) => `about ${price2} a month`,
    expected: (amount, month) => `${amount} expected in ${month}`,
    recent: "Latest operations",
    nothing: "Nothing has happened yet."
  },
  majority: {
    start: (names) => `Start ${listed(names, "or")}`,
    enough: (needed, of) => needed === of ? of === 1 ? "" : "All of them are needed." : needed === 1 ? "One of them is enough." : `${needed} of them are enough.`,
    about: (name, address, since) => `${name}: ${[address, since && `last seen at ${since}`].filter(Boolean).join(", ")}.`,
    then: "Then everything continues by itself.",
    copy: "Copy addresses",
    never: (count2) => count2 === 1 ? "If it can never start again" : count2 === 2 ? "If neither can ever start again" : "If they can never start again",
    alone: (node) => `${node || "The last node"} can continue alone. Changes that it never received are lost.`,
    how: "How",
    noQuorum: "No majority of the nodes responds",
    noQuorumAdvice: "Check that the nodes run and reach each other. Then everything continues by itself."
  },
  problems: {
    show: "Show",
    open: "Open",
    why: "Show why",
    noReason: "No reason is known.",
    node: (name) => `Node ${name} is unreachable`,
    nodeAdvice: (hosts3, guests, last) => [
      hosts3 ? `${hosts3 === 1 ? "Its host is" : `Its ${hosts3} hosts are`} lost${guests ? `; the state of ${vms(guests)} is unknown` : ", without VMs"}.` : "Its hosts still hold their leases.",
      "Check the machine and its network.",
      last ? "If one more node fails, nothing can be changed." : ""
    ].join(" "),
    leaderless: "The cluster has no leader",
    leaderlessAdvice: "VMs keep running. The other nodes elect the next leader within seconds; until then, changes wait.",
    quorum: "No further node may fail",
    quorumAdvice: "If one more node is lost, nothing can be changed. Bring the missing nodes back, or add one.",
    host: (name) => `Host ${name} is lost`,
    hostAdvice: (guests) => `The state of ${vms(guests)} is unknown. If the machine is off, confirm it: VMs that may fail over then start elsewhere.`,
    hostEmpty: "It has no VMs. Check the machine and its network, or remove the host.",
    hostEnded: (guests) => `Its guests have ended. ${vms(guests)} wait for the host or for capacity elsewhere.`,
    pending: (count2, name) => count2 === 1 ? `${name} has no host` : `${n2(count2)} VMs have no host`,
    failed: (count2, name) => count2 === 1 ? `${name} has failed` : `${n2(count2)} VMs have failed`,
    unsafe: (count2, name) => count2 === 1 ? `${name} has no recent backup` : `${n2(count2)} VMs have no recent backup`,
    unsafeAdvice: (names, count2) => `A disk failure would lose data of ${names.join(", ")}${count2 > names.length ? ` and ${n2(count2 - names.length)} more` : ""}.`,
    failedTests: (count2) => `The backup of ${vms(count2)} did not boot`,
    failedTestsAdvice: "A restore might not work.",
    full: (resource, pool, days) => `${pool ? `Pool ${pool}` : resource === "cpus" ? "CPU capacity" : resource === "disk" ? "Disk space" : "Memory"} ${days ? `will be fully allocated in about ${days === 1 ? "a day" : `${days} days`}` : "is fully allocated"}`,
    fullAdvice: "New VMs then wait, or are rented.",
    standby: (project) => `The standby of project ${project} needs attention`,
    unproven: "Its recovery was never rehearsed.",
    stuck: (kind, name) => `${kind} ${name} is stuck`,
    provider: (name, state) => `Provider ${name} is ${state}`,
    receiver: (name) => `Alerts do not reach the receiver ${name}`,
    auditReceiver: (name, nodes) => `The audit trail of ${abbreviate(nodes)} does not reach the receiver ${name}`,
    task: (name, nodes) => `The task ${name} keeps failing on ${abbreviate(nodes)}`,
    shutdown: "A shutdown of the cluster has not ended",
    rotation: "The cluster's CA is being replaced",
    alert: (summary, names) => `${summary.charAt(0).toUpperCase()}${summary.slice(1)}: ${abbreviate(names)}`,
    alertAdvice: (rule, details) => details ? `Alert ${rule}, ${details}` : `Alert ${rule}`
  }
};

// src/text/vms.ts
var failovers = [
  ["stay", "Wait for its host"],
  ["rebuild", "Start elsewhere with new disks from the image"],
  ["restart", "Start elsewhere with its disks, from a pool or a replica"]
];
var runPolicies = [
  ["on_failure", "Start it again after a crash"],
  ["always", "Always start it again"],
  ["manual", "Leave it off"]
];
var vmTexts = {
  vms: {
    filter: "Filter VMs",
    count: (shown2, all) => shown2 === all ? `${n2(all)} in total` : `${n2(shown2)} of ${n2(all)}`,
    truncated: (count2) => `The first ${n2(count2)}. Filter to look through all.`,
    noneGranted: "There are no VMs that your credential may see.",
    loading: "Loading…",
    none: "Nothing matches the filter.",
    all: "Show all",
    selected: (count2) => `${n2(count2)} selected`,
    clear: "Clear",
    deleted: "Deleted VMs"
  },
  vm: {
    summary: "Summary",
    console: "Console",
    screen: "Screen",
    window: "Open in a new window",
    hardware: "Hardware",
    snapshots: "Snapshots",
    network: "Network",
    placement: "Placement",
    history: "History",
    on: "on",
    yes: "yes",
    failover: "Failover",
    runPolicy: "Restart",
    protected: "Deletion protection",
    missing: (project) => `There is no such VM in the project ${project}.`,
    startNeeded: "A change waits for the next start. It applies when the VM starts.",
    sizeHint: "A guest with room gets more at once. Otherwise it takes effect at the next start.",
    after: "after",
    startsAfter: (delay) => `${delay} after`,
    onlyFailovers: ", only in failovers and at the start of the cluster",
    restartNeeded: "A change waits for the next start. Reboot the VM to apply it.",
    change: "Change",
    changeTitle: (name) => `Change ${name}`,
    pinHint: "This moves nothing: migrate it there first.",
    changeRules: "Change size or placement rules",
    what: "Configuration",
    size: "Size",
    cpusAndMemory: (vcpus, memory) => `${vcpus === 1 ? "1 vCPU" : `${n2(vcpus)} vCPUs`}, ${memory} of memory`,
    addresses: "Addresses",
    dnsName: "DNS name",
    rules: "Placement rules",
    rented: "Rented machine",
    misplaced: (reason) => `It is in a place that its rules no longer allow: ${reason}. It stays until you move it.`,
    price: "Price",
    until: "Will be deleted",
    id: "ID",
    recent: "Latest operations",
    placementHint: "Whether each host could take this VM now, and why not. The best comes first. What this VM uses itself is not counted."
  },
  create: {
    title: "Create VM",
    first: "Create the first VM",
    verb: "Create",
    choose: "Choose…",
    any: "Any",
    more: "More hardware, labels and lifetime",
    order: "Start order",
    failing: "When something fails",
    where: "Where it may run",
    rent: "Rent a machine if the hosts are full",
    plan: "Where it would run",
    planHint: "Choose an image, and this shows which host would take the VM.",
    planFields: "Correct the marked fields first.",
    moreHosts: (count2) => `and ${n2(count2)} more hosts`,
    openProject: (name) => `Open the project ${name} to change its limits`,
    exists: (name) => `There is a VM called ${name} already.`,
    goesTo: (host) => `It would run on ${host}.`,
    fine: "It can be created.",
    fixFields: "Correct the marked fields.",
    import: "From Proxmox VE, VMware or VirtualBox",
    importHint: "This command brings a VM with its disk and settings. It first shows what becomes of each setting.",
    failovers,
    runPolicies,
    scorings: [["spread", "The emptiest host"], ["pack", "The fullest host that fits"]],
    fields: {
      vcpus: "CPUs",
      memory: "Memory",
      image: "Image",
      rootDisk: "Root disk",
      diskIops: "IOPS, at most",
      diskBandwidth: "MiB/s, at most",
      diskLimitsHint: "Both limits count all disks and volumes of a VM together.",
      startAfter: "Start after",
      startAfterHint: "VMs of its project, with spaces between them. It does not wait for one that is stopped.",
      startDelay: "Start delay",
      startDelayHint: "How long they must have run. With 0s only failovers and the start of the cluster keep the order.",
      rootDiskHint: "as the image",
      sshKeys: "SSH keys",
      sshKeysHint: "Public keys, one a line. They log in as the image's user. This browser remembers them.",
      network: "Networks",
      firstNetwork: "Network",
      noNetwork: "none",
      moreNics: "More NICs",
      networkHint: (names) => `${names.join(", ")}, or bridge:NAME for a bridge on the hosts. Several with spaces; empty for none. For a fixed address: NAME,address=IP.`,
      publish: "Published ports",
      publishHint: "Ports of every host that lead to the VM, such as 443, 53/udp, or 8443:443 for its port 443.",
      disks: "More disks",
      disksHint: "The size of each, with spaces between them.",
      pool: "Storage pool",
      noPool: "Disks on its host",
      encrypt: "Encrypted disks",
      labels: "Labels",
      labelsHint: "KEY=VALUE, one a line.",
      userData: "cloud-init user data",
      userDataHint: "Instead of SSH keys.",
      protected: "Protect it from deletion",
      stopped: "Do not start it",
      failover: "If its host is lost",
      runPolicy: "If the guest ends by itself",
      priority: "Failover priority",
      priorityHint: "0 to 100. Higher ones start first.",
      host: "Only on the host",
      hostLabels: "Only on hosts labelled",
      near: "Near VMs labelled",
      apartFrom: "Apart from VMs labelled",
      preferApartFrom: "If possible, apart from VMs labelled",
      until: "Delete it after",
      untilHint: "Such as 8h or 7d; 28d at most. Budgets count it only until then.",
      countries: "Only in countries",
      countriesHint: "Codes such as DE, or territories such as eu.",
      attested: "Only under agreements",
      attestedHint: "Such as hipaa or soc2.",
      latency: "Round trips, at most",
      latencyHint: "LOCATION=MILLISECONDS, one a line.",
      domain: "Failure domain",
      domainHint: "A host label such as rack. Empty: each host by itself.",
      scoring: "Prefer",
      price: "Price an hour, at most",
      priceHint: "Empty: nothing is rented.",
      provider: "Provider",
      region: "Region"
    }
  },
  devices: {
    firmware: "Firmware",
    firmwares: [["bios", "BIOS"], ["uefi", "UEFI"], ["uefi-secure", "UEFI with Secure Boot"]],
    diskBus: "Disk bus",
    buses: [["virtio", "virtio: the fastest"], ["sata", "SATA: needs no drivers"]],
    tpm: "TPM 2.0",
    os: "Operating system",
    systems: [["linux", "Linux or other"], ["windows", "Windows"]],
    version: "Hardware version",
    versions: [["3", "3: grows while it runs"], ["2", "2: faster"], ["1", "1"]],
    model: "CPU model",
    passed: "Devices",
    passedHint: "Devices of the host, such as l40s=2. The project needs a quota for each kind.",
    noCounts: "Write a kind and a number, such as l40s=2.",
    cdrom: "CD",
    noCd: "none",
    emptyDisk: "none: install from the CD",
    changeCd: "Change CD",
    rescue: "Boot from CD",
    rescueEffect: "The guest boots from its CD until it is stopped again.",
    hasNoCd: "it has no CD"
  }
};

// src/text.ts
var text = { ...common, ...actions, ...overview, ...vmTexts };

// src/api/secret-reads.ts
var SECRET_READS = [
  /^\/v1\/projects\/[^/:]+\/backups\/[^/:]+$/,
  /^\/v1\/events$/,
  /^\/v1\/events:watch$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+\/snapshots\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+\/snapshots$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vms$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups\/[^/:]+:explain$/
];

// src/api/call.ts
var camel = (name) => name.replace(/_(\w)/g, (_3, letter) => letter.toUpperCase());
var ApiError = class _ApiError extends Error {
  constructor(status, message, details = []) {
    super(message);
    this.status = status;
    this.reason = details.find((detail) => detail.reason)?.reason ?? "";
    this.isBackground = details.some((detail) => detail.metadata?.background);
    for (const { field = "", description = "" } of details.flatMap((detail) => detail.fieldViolations ?? [])) this.fields[camel(field)] ??= description;
  }
  status;
  reason;
  /** Whether the obstacle is background work that ends by itself, such as a policy's backup. */
  isBackground;
  /** Validation errors, by field name. */
  fields = {};
  /** An error about one field that the page finds by itself. */
  static invalid = (field, description) => new _ApiError(400, description, [{ fieldViolations: [{ field, description }] }]);
};
var lastSeen = { revision: "0" };
var renewal = { ask: async () => void 0 };
var Declined = class extends Error {
  constructor() {
    super(text.review.declined);
  }
};
var questions = new Cell([]);
var unseenEffects = new Cell(void 0);
var noQuorum = new Cell(false);
var reads = /* @__PURE__ */ new Set();
noQuorum.listen(() => reads.forEach((read3) => read3.abort()));
var NO_FRESHNESS = /^\/v1\/(session|search|version|events)|\/(foreign|orphans)\b|:(consoleLog|picture|previewDrain|usage)\b/;
var withFreshness = (path) => noQuorum.get() && !NO_FRESHNESS.test(path) ? withQuery(path, "freshness.stale=true") : path;
var TIMEOUT_MS = 2e4;
var SLOW_TIMEOUT_MS = 6 * 36e5;
var BACKGROUND_TIMEOUT_MS = 3e5;
var RETRY_DELAYS_MS = [200, 600, 1500, 3e3];
var UI_HEADER = { "x-novacron-ui": "1" };
var withQuery = (path, query) => `${path}${path.includes("?") ? "&" : "?"}${query}`;
function withoutSecrets(path) {
  const [bare = ""] = path.split("?");
  return SECRET_READS.some((pattern) => pattern.test(bare)) ? withQuery(path, "omitSecrets=true") : path;
}
async function getWithSecrets(path, signal) {
  return await (await send("GET", path, void 0, signal)).json();
}
var get = (path, signal) => getWithSecrets(withoutSecrets(path), signal);
async function poll(path, timeoutMs) {
  const response = await fetchOnce("GET", path, void 0, AbortSignal.timeout(timeoutMs));
  if (response.status === 401) await renewal.ask();
  if (!response.ok) throw await toApiError(response);
  return await response.json();
}
async function mutate({ method, path, body }, fields) {
  if (noQuorum.get()) throw new ApiError(0, "");
  const mutation = { ...fields, sinceRevision: lastSeen.revision };
  const query = new URLSearchParams(Object.entries(mutation).map(([name, value]) => [`mutation.${name}`, String(value)]));
  const response = await afterBackgroundWork(() => method === "DELETE" ? send(method, withQuery(path, query.toString())) : send(method, path, { ...body, mutation }));
  return await response.json();
}
async function dryRun(request2) {
  const response = await mutate(request2, { validateOnly: true });
  return response.outcome ?? response;
}
var ROUTINE_WARNINGS = ["disks", "restart_needed"];
var isRoutine = ({ kind, what }) => ROUTINE_WARNINGS.includes(what) || (kind === "snapshot" || kind === "image") && what === "purge";
function effectsOf(outcomes, accepted) {
  const unseen = (all) => [...new Set(all.map(({ message = "" }) => message))].filter((message) => !accepted.has(message));
  return {
    losses: unseen(outcomes.flatMap((outcome) => outcome.losses ?? [])),
    moreLosses: outcomes.reduce((sum, outcome) => sum + (outcome.moreLosses ?? 0), 0),
    warnings: unseen(outcomes.flatMap((outcome) => outcome.warnings ?? []))
  };
}
async function review(outcomes, accepted) {
  const { losses, moreLosses, warnings } = effectsOf(outcomes, accepted);
  const serious = outcomes.flatMap((outcome) => outcome.warnings ?? []).filter((warning) => !isRoutine(warning) && !accepted.has(warning.message ?? ""));
  if (!losses.length && !serious.length) return;
  const isAccepted = await new Promise((resolve) => {
    const answer = (isAccepted2) => {
      questions.set(questions.get().filter((other) => other.answer !== answer));
      resolve(isAccepted2);
    };
    questions.set([...questions.get(), { losses, moreLosses, warnings, answer }]);
  });
  if (!isAccepted) throw new Declined();
  for (const message of [...losses, ...warnings]) accepted.add(message);
}
async function change(method, path, body = {}, accepted = /* @__PURE__ */ new Set()) {
  const request2 = { method, path, body };
  const checked = await dryRun(request2);
  const acceptedBefore = accepted.size;
  await review([checked], accepted);
  const isConfirmed = accepted.size > acceptedBefore || checked.losses?.some(({ needsAcceptance }) => needsAcceptance);
  const confirmed = isConfirmed && checked.fingerprint ? { fingerprint: checked.fingerprint } : {};
  const outcome = await mutate(request2, { requestId: crypto.randomUUID(), ...confirmed });
  const effects2 = effectsOf([outcome], accepted);
  if (effects2.losses.length || effects2.warnings.length) unseenEffects.set(effects2);
  return outcome;
}
var hadNoEffect = (error) => error instanceof Declined || error instanceof ApiError && error.status >= 400 && error.status < 500;
async function deleteUnused(path) {
  try {
    await mutate({ method: "DELETE", path }, { requestId: crypto.randomUUID() });
    return true;
  } catch {
    return false;
  }
}
async function afterBackgroundWork(attempt) {
  const deadline = performance.now() + BACKGROUND_TIMEOUT_MS;
  for (; ; ) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ApiError && error.isBackground) || performance.now() > deadline) throw error;
    }
    await new Promise((wake2) => setTimeout(wake2, 100 + 400 * Math.random()));
  }
}
async function post(path, body, signal) {
  return await (await send("POST", path, body, signal)).json();
}
async function postAndWait(path, body) {
  const response = await fetchOnce("POST", path, body, void 0, SLOW_TIMEOUT_MS).catch(() => void 0);
  if (!response?.ok) throw response ? await toApiError(response) : new ApiError(0, "");
  return response;
}
async function stream(path, signal) {
  const response = await fetch(withoutSecrets(path), { headers: { ...UI_HEADER, accept: "text/event-stream" }, signal });
  if (!response.ok || !response.body) throw await toApiError(response);
  return response.body;
}
async function* messages(body) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  let hasFailed = false;
  for (; ; ) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + decoder.decode(value, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      hasFailed ||= line === "event: error";
      if (!line.startsWith("data:")) continue;
      const data = JSON.parse(line.slice(5));
      if (hasFailed) throw new ApiError(400, data.message);
      yield data;
    }
  }
}
async function send(method, path, body, signal) {
  for (let attempt = 0; ; attempt++) {
    const response = await (method === "GET" ? read(path, signal) : fetchOnce(method, path, body, signal)).catch((error) => {
      if (signal?.aborted) throw error;
      return void 0;
    });
    if (response?.ok) return response;
    if (response?.status === 401 && !path.startsWith("/v1/session")) {
      await renewal.ask();
      continue;
    }
    const delay = RETRY_DELAYS_MS[attempt];
    const transient = !response || response.status === 502 || response.status === 503 || response.status === 504;
    if (!transient || delay === void 0) throw response ? await toApiError(response) : new ApiError(0, "");
    await new Promise((wake2) => setTimeout(wake2, delay * (0.5 + Math.random())));
  }
}
async function read(path, signal) {
  const controller = new AbortController();
  reads.add(controller);
  try {
    return await fetchOnce("GET", withFreshness(path), void 0, signal ? anySignal(signal, controller.signal) : controller.signal);
  } finally {
    reads.delete(controller);
  }
}
function fetchOnce(method, path, body, signal, timeoutMs = TIMEOUT_MS) {
  const limit = AbortSignal.timeout(timeoutMs);
  return fetch(path, {
    method,
    headers: body ? { ...UI_HEADER, "content-type": "application/json" } : UI_HEADER,
    body: body ? JSON.stringify(body) : void 0,
    signal: signal ? anySignal(signal, limit) : limit
  });
}
function anySignal(a4, b) {
  const both = new AbortController();
  for (const signal of [a4, b]) {
    if (signal.aborted) both.abort(signal.reason);
    signal.addEventListener("abort", () => both.abort(signal.reason), { signal: both.signal });
  }
  return both.signal;
}
async function toApiError(response) {
  const body = await response.json().catch(() => ({}));
  return new ApiError(response.status, body.message ?? `${response.status} ${response.statusText}`, body.details);
}

// src/api/session.ts
var session = new Cell(void 0);
var sessionEnded = new Cell(false);
var codeRejected = new Cell(false);
var renewed;
var resume = () => void 0;
renewal.ask = () => {
  sessionEnded.set(Boolean(session.get()));
  return renewed ??= new Promise((done) => resume = done);
};
async function signIn(secret) {
  adoptSession(await post("/v1/session", { secret }));
}
var issuers = async () => (await get("/v1/session/issuers")).issuers ?? [];
var signInError = new Cell(void 0);
var REDIRECT_PATH = "/signed-in";
var RETURN_TO_KEY = "novacron-back";
async function redirectToIssuer(issuer, project) {
  const { url } = await post("/v1/session:begin", { issuer, project, origin: location.origin });
  sessionStorage.setItem(RETURN_TO_KEY, location.pathname + location.search);
  location.assign(url);
}
async function finishSignIn() {
  const params = new URLSearchParams(location.search);
  const back = sessionStorage.getItem(RETURN_TO_KEY) ?? "/";
  history.replaceState(null, "", back.startsWith(REDIRECT_PATH) ? "/" : back);
  dispatchEvent(new PopStateEvent("popstate"));
  const [code, state] = [params.get("code"), params.get("state")];
  try {
    if (!code) throw /^[a-z_]{1,40}$/.exec(params.get("error") ?? "")?.[0] ?? "?";
    session.set(await post("/v1/session:finish", { code, state }));
  } catch (error) {
    signInError.set(error);
  }
}
async function recheckSession() {
  const found = await get("/v1/session").catch(() => void 0);
  if (found) adoptSession(found);
}
function adoptSession(found) {
  session.set(found);
  sessionEnded.set(false);
  renewed = void 0;
  resume();
}
async function signOut() {
  await send("DELETE", "/v1/session");
  sessionStorage.clear();
  location.assign("/");
}
async function initSession() {
  if (location.pathname === REDIRECT_PATH) await finishSignIn();
  if (session.get()) return;
  const fragment = new URLSearchParams(location.hash.slice(1));
  const code = fragment.get("code");
  if (code) {
    history.replaceState(history.state, "", location.pathname + location.search);
    if (fragment.has("keep")) await recheckSession();
    if (session.get()) return;
    if (await signIn(code).then(() => true, () => false)) return;
    codeRejected.set(true);
  }
  try {
    session.set(await get("/v1/session"));
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) session.set(null);
    else setTimeout(initSession, 2e3);
  }
}
var RANKS = ["viewer", "operator", "admin"];
var hasGrant = () => Boolean(session.get()?.only);
var seesCluster = () => !session.get()?.project && !hasGrant();
var may = (action) => hasRole("operator") || Boolean(session.get()?.only?.split(",").includes(action));
function hasRole(role, where = "anywhere") {
  const user = session.get();
  return !hasGrant() && RANKS.indexOf(user?.role ?? "") >= RANKS.indexOf(role) && (where === "anywhere" || !user?.project);
}

// src/nav/route.ts
var read2 = () => ({ path: decodePath(location.pathname), query: new URLSearchParams(location.search) });
var decodePath = (path) => path.replace(/\/+$/, "") || "/";
var route = new Cell(read2());
var scrolled = /* @__PURE__ */ new Map();
var key = () => history.state?.key ?? "";
var scroller = () => document.querySelector("main");
function urlPath(strings, ...names) {
  return strings.reduce((path, part, index) => path + encodeURIComponent(names[index - 1] ?? "") + part);
}
function navigate(address) {
  scrolled.set(key(), scroller()?.scrollTop ?? 0);
  history.pushState({ key: String(Date.now()) }, "", address);
  const before = route.get().path;
  route.set(read2());
  if (route.get().path !== before) restoreView(0);
}
function replacePath(path) {
  history.replaceState(history.state, "", path + location.search);
  route.set(read2());
}
function restoreView(top) {
  requestAnimationFrame(
    () => requestAnimationFrame(() => {
      scroller()?.scrollTo(0, top);
      if (!document.querySelector("dialog[open]")) document.querySelector("main h1")?.focus({ preventScroll: true });
    })
  );
}
function setQuery(values) {
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(values)) value ? query.set(name, value) : query.delete(name);
  const text2 = query.toString();
  history.replaceState(history.state, "", location.pathname + (text2 && `?${text2}`));
  route.set(read2());
}
function useQuery(name) {
  return useCell(route).query.get(name) ?? "";
}
function followLinks() {
  document.addEventListener("click", (event) => {
    const anchor = event.target.closest?.("a");
    const other = event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
    if (!anchor || other || event.defaultPrevented || anchor.target || anchor.hasAttribute("download")) return;
    if (anchor.origin !== location.origin || anchor.getAttribute("href")?.startsWith("#")) return;
    event.preventDefault();
    navigate(anchor.pathname + anchor.search);
  });
  addEventListener("popstate", () => {
    route.set(read2());
    restoreView(scrolled.get(key()) ?? 0);
  });
}

// node_modules/preact/jsx-runtime/dist/jsxRuntime.mjs
var f3 = /* @__PURE__ */ Symbol.for("pv");
var o3 = 0;
function a3(t7, e3, n3, u3, a4, i3) {
  e3 || (e3 = {});
  var c3, l3, p3 = e3;
  if ("ref" in p3 && "function" != typeof t7) for (l3 in p3 = {}, e3) "ref" == l3 ? c3 = e3[l3] : p3[l3] = e3[l3];
  var s3 = { type: t7, props: p3, key: n3, ref: c3, __k: null, __: null, __b: 0, __e: null, __c: null, constructor: f3, __v: --o3, __i: -1, __u: 0 };
  return (a4 || i3) && (s3.__source = a4, s3.__self = i3), n.vnode && n.vnode(s3), s3;
}

// src/ui/units.ts
var plain = new Intl.NumberFormat();
var short = new Intl.NumberFormat(void 0, { maximumFractionDigits: 1 });
var share = new Intl.NumberFormat(void 0, { style: "percent", maximumFractionDigits: 0 });
function prices(currency) {
  const style = currency ? { style: "currency", currency } : {};
  return {
    currency,
    cents: new Intl.NumberFormat(void 0, { ...style, minimumFractionDigits: 2, maximumFractionDigits: 2 }),
    hour: new Intl.NumberFormat(void 0, { ...style, minimumFractionDigits: 2, maximumFractionDigits: 4 }),
    month: new Intl.NumberFormat(void 0, { ...style, maximumFractionDigits: 0 })
  };
}
var price = prices();
function setPriceCurrency(currency) {
  if (currency !== price.currency) price = prices(currency);
}
var SIZES = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
var HOURS_PER_MONTH = 730;
var count = (value = 0) => plain.format(Number(value));
var decimal = (value) => short.format(value);
var percent = (part, whole) => share.format(whole ? part / whole : 0);
function bytes(value = 0) {
  let size = Number(value);
  let unit = 0;
  for (; Math.round(size * 10) >= 10240 && unit < SIZES.length - 1; unit++) size /= 1024;
  return `${short.format(size)} ${SIZES[unit]}`;
}
var mib = (value = 0) => bytes(Number(value) * 1024 * 1024);
var money = (micros = 0) => price.cents.format(Number(micros) / 1e6);
var roundMoney = (micros = 0) => Number(micros) < 1e8 ? money(micros) : price.month.format(Number(micros) / 1e6);
var unitPrice = (micros = 0) => price.hour.format(Number(micros) / 1e6);
var monthly = (micros = 0) => money(Number(micros) * HOURS_PER_MONTH);
var perHour = (micros = 0) => `${unitPrice(micros)}/h`;
var perMonth = (micros = 0) => price.month.format(Number(micros) / 1e6 * HOURS_PER_MONTH);
var roundTrips = (ms = {}) => Object.entries(ms).map(([location2, time]) => `${location2} ${count(time)} ms`).join(", ");
var sizeInput = (mib2 = 0) => Number(mib2) % 1024 ? `${mib2}M` : `${Number(mib2) / 1024}G`;
function toMib(text2) {
  const parts = /^\s*([\d.]+)\s*([kmgt]?)(i?b)?\s*$/i.exec(text2);
  if (!parts) return NaN;
  const factor = { k: 1 / 1024, m: 1, g: 1024, t: 1024 * 1024 }[(parts[2] || "m").toLowerCase()] ?? 1;
  return Math.round(Number(parts[1]) * factor);
}
var diskRates = ({ iops, bandwidthMibPerSecond } = {}) => [iops && `${plain.format(iops)} IOPS`, bandwidthMibPerSecond && `${plain.format(bandwidthMibPerSecond)} MiB/s`].filter(Boolean).join(", ");

// src/live/freshness.ts
var freshness = new Cell("waiting");
var cluster = new Cell(void 0);
var POLL_INTERVAL_MS = 4e3;
var FAST_POLL_INTERVAL_MS = 1e3;
var QUORUM_TIMEOUT_MS = 3e3;
var NODE_TIMEOUT_MS = 4e3;
var STALE = "freshness.stale=true";
var OUTDATED_MS = 12e3;
var STORAGE_KEY = "novacron-confirmed";
var confirmedAt = Number(sessionStorage.getItem(STORAGE_KEY) ?? 0);
var startedAt = Date.now();
var respondedAt = startedAt;
var lastEventAt = startedAt;
var newest = 0;
var unreachable = /* @__PURE__ */ new Set();
var lastSeenAt = /* @__PURE__ */ new Map();
var asOf = () => freshness.get() === "stalled" ? lastEventAt : Math.max(confirmedAt, newest);
function markStreamAlive() {
  lastEventAt = Date.now();
  if (freshness.get() === "stalled") updateFreshness();
}
var unreachableSince = (nodes = []) => nodes.filter(({ name }) => unreachable.has(name)).map((node) => ({ node, since: lastSeenAt.get(node.name) }));
function isMinority({ nodes = [] }) {
  const voters = nodes.filter(({ role }) => role === "leader" || role === "voter");
  return voters.length > 0 && 2 * unreachableSince(voters).length >= voters.length;
}
var wake = () => void 0;
var pollNow = () => wake();
async function monitorCluster() {
  document.addEventListener("visibilitychange", pollNow);
  for (; ; ) {
    if (!document.hidden) updateFreshness(await pollCluster());
    await new Promise((next) => {
      wake = next;
      setTimeout(next, freshness.get() === "current" ? POLL_INTERVAL_MS : FAST_POLL_INTERVAL_MS);
    });
  }
}
async function pollCluster() {
  try {
    const now2 = await poll("/v1/cluster", QUORUM_TIMEOUT_MS);
    confirmedAt = respondedAt = Date.now();
    sessionStorage.setItem(STORAGE_KEY, String(confirmedAt));
    for (const { name, role, silentMs } of now2.nodes ?? []) if (role === "leader" || silentMs) lastSeenAt.set(name, confirmedAt - Number(silentMs ?? 0));
    unreachable = /* @__PURE__ */ new Set();
    cluster.set(now2);
    return void 0;
  } catch (error) {
    if (error instanceof ApiError && error.status < 500) return void 0;
  }
  try {
    const staleView = await poll(`/v1/cluster?${STALE}`, NODE_TIMEOUT_MS);
    respondedAt = Date.now();
    unreachable = new Set((await poll(`/v1/use/hosts?${STALE}`, NODE_TIMEOUT_MS).catch(() => ({}))).silent);
    if (!confirmedAt && !newest) {
      const { operations: operations2 } = await poll(`/v1/operations?page.pageSize=1&page.orderBy=created_at%20desc&${STALE}`, NODE_TIMEOUT_MS);
      newest = Date.parse(operations2?.[0]?.createdAt ?? "") || 0;
    }
    return staleView;
  } catch {
    return void 0;
  }
}
function updateFreshness(staleView) {
  const old = (at) => Date.now() - at > OUTDATED_MS;
  if (staleView) {
    const leader = staleView.nodes?.find(({ name }) => name === staleView.leader);
    const leads = leader && !unreachable.has(leader.name);
    if (!leads || !cluster.get() || old(confirmedAt)) cluster.set({ ...staleView, leader: leads ? staleView.leader : "" });
  }
  const frozen = staleView ? isMinority(staleView) || old(Math.max(confirmedAt, startedAt)) : freshness.get() === "frozen" && old(confirmedAt);
  freshness.set(old(respondedAt) ? "silent" : frozen ? "frozen" : old(lastEventAt) ? "stalled" : cluster.get() ? "current" : "waiting");
  noQuorum.set(freshness.get() === "frozen");
}

// src/live/rows.ts
var MIN_INTERVAL_MS = 250;
function older(a4 = "0", b = "0") {
  return a4.length === b.length ? a4 < b : a4.length < b.length;
}
var Rows = class extends Source {
  constructor(id) {
    super();
    this.id = id;
  }
  id;
  byId = /* @__PURE__ */ new Map();
  listed;
  /** Whether the first listing has finished, so that an empty table means that there are no objects. */
  complete = false;
  /** Whether the cluster has more rows than are kept here. */
  truncated = false;
  timer;
  notifiedAt = 0;
  get(id) {
    return this.byId.get(id);
  }
  get size() {
    return this.byId.size;
  }
  /** Returns the same array until something changes, so that sorted views can be memoised. */
  list() {
    return this.listed ??= [...this.byId.values()];
  }
  /** Stores rows. Events and lists may overlap, so the newer version wins. */
  put(rows) {
    for (const row of rows) {
      const id = this.id(row);
      if (!older(row.etag, this.byId.get(id)?.etag)) this.byId.set(id, row);
    }
    this.changed();
  }
  remove(id) {
    if (this.byId.delete(id)) this.changed();
  }
  retain(test) {
    for (const [id, row] of this.byId) if (!test(row)) this.byId.delete(id);
    this.changed();
  }
  finish(truncated) {
    this.complete = true;
    this.truncated = truncated;
    this.changed();
  }
  changed() {
    this.listed = void 0;
    this.timer ??= setTimeout(() => {
      this.timer = void 0;
      this.notifiedAt = Date.now();
      this.notify();
    }, Math.max(0, this.notifiedAt + MIN_INTERVAL_MS - Date.now()));
  }
};
function useRows(rows) {
  useSources(rows);
  return rows.list();
}

// src/live/watch.ts
var IDLE_TIMEOUT_MS = 12e3;
var HIDDEN_TIMEOUT_MS = 6e4;
async function watch(onEvent, relist) {
  for (let failures2 = 0; ; ) {
    if (document.hidden) {
      await untilVisible();
      markStreamAlive();
    }
    const error = await follow((event) => {
      failures2 = 0;
      if (event) onEvent(event);
    }).catch((reason) => reason);
    if (document.hidden) continue;
    pollNow();
    if (error instanceof ApiError && error.status === 401) await renewal.ask();
    else if (error instanceof ApiError && error.status >= 400 && error.status < 500) await relist().catch(() => void 0);
    failures2 = Math.min(failures2 + 1, 6);
    await new Promise((wake2) => setTimeout(wake2, 100 * 2 ** failures2 * (0.5 + Math.random())));
  }
}
async function follow(onMessage) {
  const end = new AbortController();
  let idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
  let hidden;
  const onVisibilityChange = () => {
    clearTimeout(hidden);
    if (document.hidden) hidden = setTimeout(() => end.abort(), HIDDEN_TIMEOUT_MS);
  };
  document.addEventListener("visibilitychange", onVisibilityChange, { signal: end.signal });
  onVisibilityChange();
  try {
    const body = await stream(`/v1/events:watch?sinceRevision=${lastSeen.revision}`, end.signal);
    for await (const { event, bookmark } of messages(body)) {
      markStreamAlive();
      clearTimeout(idleTimer);
      idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
      onMessage(event);
      lastSeen.revision = event?.revision ?? bookmark ?? lastSeen.revision;
    }
  } finally {
    clearTimeout(idleTimer);
    clearTimeout(hidden);
    end.abort();
  }
}
function untilVisible() {
  if (!document.hidden) return Promise.resolve();
  return new Promise((wake2) => {
    const onVisibilityChange = () => {
      if (document.hidden) return;
      document.removeEventListener("visibilitychange", onVisibilityChange);
      wake2();
    };
    document.addEventListener("visibilitychange", onVisibilityChange);
  });
}

// src/live/cluster.ts
var alertId = (alert) => alert.id ?? "";
var vms2 = new Rows((vm) => vm.id ?? "");
var hostId = (host) => host.id ?? "";
var hosts2 = new Rows(hostId);
var operations = new Rows((operation) => operation.id ?? "");
var alerts = new Rows(alertId);
var VMS_MAX = 2e4;
var PAGE = 1e3;
var ENDED_MAX = 1e3;
var RETRY_DELAY_MS = 2e3;
var named = { of: [], byName: /* @__PURE__ */ new Map() };
function hostNamed(name = "") {
  const all = hosts2.list();
  if (named.of !== all) named = { of: all, byName: new Map(all.map((host) => [host.name ?? "", host])) };
  return named.byName.get(name);
}
var vmNamed = (project, name) => vms2.list().find((vm) => vm.name === name && vm.project === project);
var changes = /* @__PURE__ */ new Map();
function changesOf(kind) {
  const known = changes.get(kind) ?? new Cell(0);
  changes.set(kind, known);
  return known;
}
function start() {
  void monitorCluster();
  void follow2();
  let before = freshness.get();
  freshness.listen(() => {
    if (freshness.get() === "current" && before !== "waiting") invalidateAll();
    before = freshness.get();
  });
}
async function follow2() {
  while (!await listAll().then(() => true, () => false)) await new Promise((again) => setTimeout(again, RETRY_DELAY_MS));
  await watch(applyEvent, listAll);
}
function invalidateAll() {
  for (const kind of changes.values()) kind.set(kind.get() + 1);
}
async function listAll() {
  const project = session.get()?.project;
  const clusterWide = seesCluster();
  const open = "page.filter=done!%3Dtrue";
  const recent = "page.orderBy=created_at%20desc";
  operations.retain(({ done }) => Boolean(done));
  const currency = project ? get(`/v1/projects/${project}`).then(({ budget }) => budget?.currency) : clusterWide ? get("/v1/currency").then(({ code }) => code) : void 0;
  void currency?.then(setPriceCurrency, () => void 0);
  const revisions = await Promise.all([
    clusterWide ? list(hosts2, "/v1/hosts", "hosts") : hosts2.finish(false),
    list(alerts, "/v1/alerts", "alerts"),
    list(operations, "/v1/operations", "operations", open),
    list(operations, "/v1/operations", "operations", "page.filter=status%3Dstuck"),
    list(operations, "/v1/operations", "operations", recent, 200),
    list(vms2, "/v1/projects/-/vms", "vms", "", VMS_MAX)
  ]);
  const known = revisions.filter((revision) => Boolean(revision));
  if (known.length) lastSeen.revision = known.reduce((a4, b) => older(b, a4) ? b : a4);
  invalidateAll();
}
async function list(rows, path, name, query = "", limit = 1e5) {
  const listed2 = /* @__PURE__ */ new Set();
  const size = Math.min(limit, PAGE);
  let first;
  let token = "";
  do {
    const page = await get(`${path}?page.pageSize=${size}&page.pageToken=${encodeURIComponent(token)}&${query}`);
    const found = page[name] ?? [];
    found.forEach((row) => listed2.add(row));
    rows.put(found);
    first ??= page.revision;
    token = page.nextPageToken ?? "";
  } while (token && listed2.size < limit);
  if (!query) rows.retain((row) => listed2.has(row) || older(first, row.etag));
  rows.finish(Boolean(token));
  return first;
}
function applyEvent(event) {
  for (const change2 of event.changes ?? []) {
    store(change2);
    outdated ||= change2.kind === "vm" || change2.kind === "volume" || Boolean(change2.operation?.done);
    const kind = changesOf(change2.kind ?? "");
    kind.set(kind.get() + 1);
  }
  if (event.changes?.some(({ kind }) => kind === "host price" || kind === "power price")) void list(vms2, "/v1/projects/-/vms", "vms", "", VMS_MAX).catch(() => void 0);
}
function store(change2) {
  const id = change2.object ?? "";
  if (change2.vm) vms2.put([change2.vm]);
  else if (change2.host) storeHost(change2.host);
  else if (change2.alert) alerts.put([change2.alert]);
  else if (change2.operation) storeOperation(change2.operation);
  else if (change2.deleted && change2.kind === "vm") vms2.remove(id);
  else if (change2.deleted && change2.kind === "host") hosts2.remove(id);
  else if (change2.deleted && change2.kind === "alert") alerts.remove(id);
}
function storeHost(host) {
  const before = hosts2.get(host.id ?? "")?.status;
  hosts2.put([host]);
  if (before === void 0 || before === host.status) return;
  const filter = encodeURIComponent(`host=${host.name}`);
  void list(vms2, "/v1/projects/-/vms", "vms", `page.filter=${filter}`, VMS_MAX).catch(() => void 0);
}
var outdated = false;
var ALLOCATION_POLL_MS = 5e3;
var POLL_MS_PER_HOST = 50;
function useHostsWithAllocation() {
  const all = useRows(hosts2);
  const interval = Math.max(ALLOCATION_POLL_MS, all.length * POLL_MS_PER_HOST);
  y2(() => {
    void refreshAllocations();
    const clock2 = setInterval(refreshAllocations, interval);
    return () => clearInterval(clock2);
  }, [interval]);
  return all;
}
async function refreshAllocations() {
  if (!outdated || document.hidden || !seesCluster()) return;
  outdated = false;
  const now2 = new Rows(hostId);
  await list(now2, "/v1/hosts", "hosts").catch(() => outdated = true);
  hosts2.put(now2.list().filter((host) => host.etag === hosts2.get(hostId(host))?.etag));
}
function storeOperation(operation) {
  operations.put([operation]);
  if (operations.size < 2 * ENDED_MAX) return;
  const ended = operations.list().filter((row) => row.done).sort((a4, b) => (a4.endedAt ?? "") < (b.endedAt ?? "") ? 1 : -1);
  const kept = new Set(ended.slice(0, ENDED_MAX));
  operations.retain((row) => !row.done || row.status === "stuck" || kept.has(row));
}

// src/ui/message.ts
var f4 = text.create.fields;
var FIELDS = [
  [/ \(see --rent\)/g, ""],
  [/\bsee --until\b/g, `see “${f4.until}”`],
  [/\bspec\.rent\b/g, `“${f4.price}”`],
  [/\bspec\.(vcpus)\b/g, `“${f4.vcpus}”`],
  [/\bspec\.memory_?[mM]ib\b/g, `“${f4.memory}”`],
  [/\bspec\.pool\b/g, `“${f4.pool}”`],
  [/\bspec\.failover\b/g, `“${f4.failover}”`],
  [/\bspec\.root_?[dD]isk_?[mM]ib\b/g, `“${f4.rootDisk}”`],
  [/`([^`]+)`/g, "“$1”"]
];
var isName = (word) => hostNamed(word) !== void 0 || vms2.list().some(({ name }) => name === word);
function capitalise(text2) {
  const word = /^[a-z]+(?=[\s,:;]|$)/.exec(text2)?.[0];
  return word && !isName(word) ? word.charAt(0).toUpperCase() + text2.slice(1) : text2;
}
var formatMessage = (message = "") => capitalise(FIELDS.reduce((words, [what, word]) => words.replace(what, word), message));
function formatFieldError(message, kind) {
  const format = kind === "size" ? mib : count;
  return formatMessage(message.replace(/^is [^;]*; (it must be) (\d+) to (\d+)/, (_3, must, least, most) => `${must} ${format(least)} to ${format(most)}`));
}

// src/ui/errors.ts
function errorMessage(error, shownFields = []) {
  if (!(error instanceof ApiError)) return error instanceof Error ? error.message : String(error);
  if (error.status === 0) return noQuorum.get() ? text.form.noQuorum : text.form.unreachable;
  const left = Object.entries(error.fields).filter(([field]) => !shownFields.some((path) => matches(field, path)));
  return formatMessage(Object.keys(error.fields).length ? left.map(([field, what]) => `${field} ${what}`).join("; ") : error.message);
}
var matches = (field, path) => field === path || field.endsWith(`.${path}`) || field.startsWith(`${path}.`);
function fieldError(error, path) {
  if (!(error instanceof ApiError)) return void 0;
  return Object.entries(error.fields).find(([field]) => matches(field, path))?.[1];
}
function errorTopic(error) {
  if (!(error instanceof ApiError) || Object.keys(error.fields).length) return void 0;
  if (error.status === 0) return "docs/operations/troubleshooting.md#commands-and-nodes";
  if (!error.reason) return "docs/operations/troubleshooting.md";
  return "docs/reference/errors.md#reasons".replace("#", `?row=${encodeURIComponent(error.reason)}#`);
}

// src/shell/notice.ts
var SHOWN_MS = 12e3;
var LOSSES_SHOWN = 3;
var notices = new Cell(/* @__PURE__ */ new Map());
var lastId = 0;
var newNoticeId = () => ++lastId;
var stays = ({ state }) => state !== void 0 && state !== "done";
var removeNotice = (id) => notices.set(new Map([...notices.get()].filter(([other]) => other !== id)));
function setNotice(id, notice) {
  const isNew = !notices.get().has(id);
  notices.set(new Map([...notices.get()].filter(([, other]) => !isNew || stays(other))).set(id, notice));
  if (!stays(notice)) setTimeout(() => notices.get().get(id) === notice && removeNotice(id), SHOWN_MS);
}
var showNotice = (what) => setNotice(newNoticeId(), { what: what || text.footer.noResponse });
var showError = (error) => setNotice(newNoticeId(), { what: errorMessage(error) || text.footer.noResponse, error });
unseenEffects.listen(() => {
  const { losses = [], moreLosses = 0, warnings = [] } = unseenEffects.get() ?? {};
  if (!losses.length) return showNotice(`${warnings.slice(0, LOSSES_SHOWN).join(". ")}.`);
  const id = newNoticeId();
  const shown2 = losses.slice(0, LOSSES_SHOWN).map((message) => `${message}.`);
  const more = losses.length - shown2.length + moreLosses;
  const what = [...shown2, ...more ? [text.footer.moreLosses(more)] : []].join(" ");
  setNotice(id, { what, state: "warning", buttons: [[text.footer.dismiss, () => removeNotice(id)]] });
});

// src/nav/topics.ts
var TOPICS = [
  ["/vms/*/*/console", "docs/vms/dashboard.md#console-and-screen"],
  ["/vms/*/*/screen", "docs/vms/dashboard.md#console-and-screen"],
  ["/vms/*/*/hardware", "docs/vms/dashboard.md#hardware"],
  ["/vms/*/*/network", "docs/vms/networks.md#nics"],
  ["/vms/*/*/snapshots", "docs/vms/storage.md#snapshots"],
  ["/vms/*/*/backups", "docs/protection/vm-backups.md"],
  ["/vms/*/*/placement", "docs/vms/vms.md#placement"],
  ["/vms/*/*", "docs/vms/vms.md"],
  ["/vms/deleted", "docs/vms/vms.md#undelete"],
  ["/vms/usage", "docs/operations/monitoring.md#many-vms"],
  ["/vms", "docs/vms/vms.md"],
  ["/groups", "docs/vms/vm-groups.md"],
  ["/hosts/*/balancing", "docs/operations/balancing.md"],
  ["/hosts/*", "docs/operations/maintenance.md"],
  ["/hosts", "docs/operations/nodes.md"],
  ["/operations", "docs/start/concepts.md#operations"],
  ["/alerts", "docs/operations/alerts.md"],
  ["/events", "docs/vms/dashboard.md#pages"],
  ["/cost/advice", "docs/clouds/advice.md"],
  ["/cost/savings", "docs/clouds/advice.md#savings"],
  ["/cost/budgets", "docs/clouds/costs.md#set-a-budget"],
  ["/cost/prices", "docs/clouds/costs.md#price-your-own-hosts"],
  ["/cost", "docs/clouds/costs.md"],
  ["/capacity", "docs/clouds/forecasts.md#capacity"],
  ["/backups/files", "docs/protection/vm-backups.md#single-files"],
  ["/backups/policies", "docs/protection/vm-backups.md#policies"],
  ["/backups/restores", "docs/protection/vm-backups.md#restore"],
  ["/backups/replicas", "docs/protection/replicas.md"],
  ["/backups/stores", "docs/protection/backup-stores.md"],
  ["/backups", "docs/protection/vm-backups.md"],
  ["/recovery", "docs/protection/standby.md"],
  ["/networks/*/*", "docs/vms/networks.md"],
  ["/networks/firewalls", "docs/vms/networks.md#firewalls"],
  ["/networks/check", "docs/vms/networks.md#why-a-connection-fails"],
  ["/networks/addresses", "docs/vms/networks.md#external-addresses"],
  ["/networks", "docs/vms/networks.md"],
  ["/images", "docs/vms/images.md"],
  ["/volumes", "docs/vms/storage.md#volumes"],
  ["/pools", "docs/vms/storage.md#pools"],
  ["/providers", "docs/clouds/renting.md"],
  ["/policies", "docs/vms/migration.md#migration-policies"],
  ["/projects", "docs/operations/projects.md"],
  ["/access/sign-on", "docs/operations/sign-in.md"],
  ["/access", "docs/operations/nodes.md#credentials"],
  ["/audit", "docs/operations/audit.md"],
  ["/settings/nodes", "docs/operations/nodes.md#nodes"],
  ["/settings/secrets", "docs/operations/secrets.md"],
  ["/settings/places", "docs/clouds/places.md"],
  ["/settings", "docs/reference/configuration.md#settings"]
];
function topicOf(path) {
  const parts = path.split("/");
  const covers = (pattern) => pattern.split("/").every((part, index) => part === "*" ? index < parts.length : part === parts[index]);
  return TOPICS.find(([pattern]) => covers(pattern))?.[1] ?? "docs/vms/dashboard.md";
}

// src/ui/manual-link.tsx
var NAMED_PAGE = /(?<![\w/.-])(docs\/(?:[\w-]+\/)*[\w-]+\.md\b(?:#[\w-]+)?)/;
var ManualLink = ({ to, children = text.help.label, ...rest }) => a3("a", { class: "manual", href: `/${to}`, target: "_blank", title: text.help.opens, ...rest, children });
var isTopic = (address) => address.startsWith("docs/");
var withLinks = (message = "") => message.split(NAMED_PAGE).map((part, index) => index % 2 && isTopic(part) ? a3(ManualLink, { to: part, children: part }) : part);

// src/ui/error-text.tsx
var linkedMessage = (message) => withLinks(formatMessage(message));
function ErrorLink({ error }) {
  const topic = errorTopic(error);
  return topic ? a3(ManualLink, { to: topic, children: error instanceof ApiError && error.reason || void 0 }) : null;
}
function ErrorText({ error, shownFields, otherwise }) {
  const message = errorMessage(error, shownFields);
  if (!message) return a3($, { children: otherwise });
  return a3($, { children: [
    a3("span", { children: withLinks(message) }),
    " ",
    a3(ErrorLink, { error })
  ] });
}
function placeholderText(error, missing) {
  if (error === void 0) return text.footer.connecting;
  if (error instanceof ApiError && error.status === 404) return missing;
  return a3("p", { children: a3(ErrorText, { error }) });
}

// src/ui/fetch.ts
var DEBOUNCE_MS = 150;
var MIN_INTERVAL_MS2 = 1e3;
var RETRY_DELAY_MS2 = 5e3;
var failures = new Cell(/* @__PURE__ */ new Map());
function setFailure(path, failure) {
  const known = failures.get();
  if (!failure && !known.has(path)) return;
  const next = new Map(known);
  failure ? next.set(path, failure) : next.delete(path);
  failures.set(next);
}
var isFinal = (error) => error instanceof ApiError && error.status >= 400 && error.status < 500 && error.status !== 429;
function useFetch(path, { kinds: kinds2 = [], minIntervalMs = MIN_INTERVAL_MS2, pollMs = 0, retries = true, showsError = false, read: read3 = get } = {}) {
  const [state, setState] = s2({});
  const [generation, setGeneration] = s2(0);
  const refetch = () => setGeneration((before) => before + 1);
  y2(() => {
    if (!path) return;
    const end = new AbortController();
    let timer;
    read3(path, end.signal).then(
      (value) => setState({ path, value, at: Date.now() }),
      (error2) => {
        if (end.signal.aborted) return;
        setState((before) => before.path === path && !isFinal(error2) ? { ...before, error: error2 } : { path, error: error2 });
        if (retries && !isFinal(error2)) timer = setTimeout(refetch, RETRY_DELAY_MS2);
      }
    );
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [path, generation]);
  const { error, at } = state.path === path ? state : {};
  y2(() => {
    const denied = error instanceof ApiError && error.status === 403;
    if (!path || error === void 0 || denied || showsError && at === void 0) return;
    setFailure(path, { at, error });
    return () => setFailure(path);
  }, [path, error, at]);
  y2(() => {
    let timer;
    let last = 0;
    const scheduleRefetch = () => {
      timer ??= setTimeout(() => {
        timer = void 0;
        last = Date.now();
        refetch();
      }, Math.max(DEBOUNCE_MS, last + minIntervalMs - Date.now()));
    };
    const unsubscribers = kinds2.map((kind) => changesOf(kind).listen(scheduleRefetch));
    const clock2 = pollMs ? setInterval(() => document.hidden || refetch(), pollMs) : void 0;
    return () => {
      unsubscribers.forEach((end) => end());
      clearTimeout(timer);
      clearInterval(clock2);
    };
  }, [path, pollMs]);
  return state.path === path ? { ...state, refetch } : { refetch };
}

// src/ui/time.tsx
var UNITS = [
  ["day", 86400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1]
];
var relative = new Intl.RelativeTimeFormat(void 0, { style: "narrow", numeric: "always" });
var exact = new Intl.DateTimeFormat(void 0, { dateStyle: "medium", timeStyle: "medium" });
var clock = new Intl.DateTimeFormat(void 0, { month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit" });
var now = new Cell(Date.now());
setInterval(() => now.set(Date.now()), 5e3);
var showExactTimes = new Cell(false);
var SKEW_S = 10;
function ago(at) {
  const apart = Math.round((Date.parse(at) - Date.now()) / 1e3);
  const seconds = apart >= 0 && apart < SKEW_S ? -0 : apart;
  const [unit, size] = UNITS.find(([, size2]) => Math.abs(seconds) >= size2) ?? ["second", 1];
  return relative.format(Math.round(seconds / size), unit);
}
function clockTime(ms) {
  const at = new Date(ms);
  const today = at.toDateString() === (/* @__PURE__ */ new Date()).toDateString();
  return at.toLocaleString(void 0, { hour: "2-digit", minute: "2-digit", ...today ? {} : { month: "short", day: "numeric" } });
}
var exactTime = (at) => exact.format(new Date(at));
function Time({ at }) {
  useSources(now, showExactTimes);
  if (!at) return null;
  return a3("time", { dateTime: at, title: exactTime(at), children: showExactTimes.get() ? clock.format(new Date(at)) : ago(at) });
}
function formatDuration(ms) {
  const seconds = Math.max(0, ms / 1e3);
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 60) return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)} s`;
  const minutes = Math.floor(seconds / 60);
  const rest = Math.floor(seconds % 60);
  if (minutes < 60) return rest ? `${minutes} min ${rest} s` : `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h${minutes % 60 ? ` ${minutes % 60} min` : ""}` : `${Math.round(hours / 24)} days`;
}
var TYPED_MS = [["d", 864e5], ["h", 36e5], ["m", 6e4], ["s", 1e3], ["ms", 1]];
function durationInput(ms) {
  const [unit, size] = TYPED_MS.find(([, size2]) => ms >= size2 && ms % size2 === 0) ?? ["ms", 1];
  return `${ms / size}${unit}`;
}
function toMs(typed) {
  const [, number = "", unit = "ms"] = /^\s*([\d.]+)\s*(ms|s|m|min|h|d)?\s*$/i.exec(typed) ?? [];
  const size = TYPED_MS.find(([name]) => name === unit.toLowerCase().replace("min", "m"))?.[1] ?? 1;
  return number ? Math.round(Number(number) * size) : NaN;
}

// src/ui/outdated.tsx
var t3 = text.freshness;
var age = (at) => at ? t3.at(clockTime(at), ago(new Date(at).toISOString())) : "";
function useBlocker() {
  useSources(freshness, cluster);
  if (freshness.get() === "silent") return t3.silent;
  return freshness.get() === "frozen" ? t3.frozen(unreachableSince(cluster.get()?.nodes).map(({ node }) => node.name)) : void 0;
}
function outdatedReason(blocker) {
  if (blocker) return [freshness.get() === "frozen" ? `${blocker} ${t3.guests}` : blocker, asOf()];
  if (freshness.get() === "stalled") return [t3.stalled, asOf()];
  const [first] = [...failures.get().values()].sort((a4, b) => (a4.at ?? 0) - (b.at ?? 0));
  return first && [`${t3.unread} ${errorMessage(first.error)}`, first.at ?? 0, first.error];
}
function Outdated() {
  const blocker = useBlocker();
  useSources(failures, now);
  const reason = outdatedReason(blocker);
  if (!reason) return null;
  return a3("p", { class: "message outdated", children: [
    a3("span", { role: "status", children: withLinks(reason[0]) }),
    " ",
    a3("small", { children: age(reason[1]) }),
    " ",
    blocker ? a3(ManualLink, { to: "docs/operations/troubleshooting.md#commands-and-nodes" }) : a3(ErrorLink, { error: reason[2] })
  ] });
}
function ActionGroup({ class: style = "actions", label, children }) {
  const blocker = useBlocker();
  return a3("fieldset", { class: style, "aria-label": label, disabled: blocker !== void 0, title: blocker, children });
}

// src/ui/heading.tsx
var problemCount = new Cell(0);
var backgroundStatus = new Cell("");
function Heading({ title, within, actions: actions2, showsAge, help, children }) {
  const count2 = useCell(problemCount);
  const name = useCell(cluster)?.name;
  const { path } = useCell(route);
  const status = useCell(backgroundStatus);
  y2(() => {
    document.title = `${count2 ? `(${count2}) ` : ""}${status || title} · ${name ?? "NovaCron"}`;
  }, [title, status, count2, name]);
  return a3($, { children: [
    a3("header", { class: "heading", children: [
      a3("div", { children: [
        within && a3("a", { class: "within", href: within[1], children: within[0] }),
        a3("div", { class: "title", children: [
          a3("h1", { tabIndex: -1, children: title }),
          a3(ManualLink, { class: "help", to: help ?? topicOf(path) })
        ] }),
        children && a3("div", { class: "about", children })
      ] }),
      actions2 && a3(ActionGroup, { children: actions2 })
    ] }),
    !showsAge && a3(Outdated, {})
  ] });
}

// src/pages/lazy.tsx
var loaded = new Cell(void 0);
var failed = new Cell(false);
var request;
var loadMore = () => request ??= import("./more.js").then(
  (more) => loaded.set(more),
  () => failed.set(true)
);
var useMore = () => useCell(loaded);
function withMore(act) {
  const more = loaded.get();
  if (more) act(more);
  else if (failed.get()) showNotice(`${text.lazy.failed}. ${text.lazy.why}`);
  else void loadMore().then(() => withMore(act));
}
var Failed = () => a3(
  Heading,
  {
    title: text.lazy.failed,
    actions: a3("button", { type: "button", class: "main", onClick: () => location.reload(), children: text.lazy.reload }),
    children: text.lazy.why
  }
);
var lazy = (name) => function Later(props) {
  const Page = useMore()?.pages[name];
  const broken = useCell(failed);
  if (Page) return a3(Page, { ...props });
  void loadMore();
  return broken ? a3(Failed, {}) : a3(Heading, { title: text.footer.connecting });
};

// src/nav/pages.ts
var NAV_ENTRIES = [
  [
    { id: "overview", path: "/", key: "o" },
    { id: "vms", path: "/vms", key: "v" },
    { id: "groups", path: "/groups", key: "u" },
    { id: "hosts", path: "/hosts", key: "h", clusterWide: true }
  ],
  [
    { id: "operations", path: "/operations", key: "p" },
    { id: "alerts", path: "/alerts", key: "a" },
    { id: "events", path: "/events", key: "e" }
  ],
  [
    { id: "cost", path: "/cost", key: "m" },
    { id: "capacity", path: "/capacity", key: "f", clusterWide: true },
    { id: "backups", path: "/backups", key: "b" },
    { id: "recovery", path: "/recovery", key: "y" }
  ],
  [
    { id: "networks", path: "/networks", key: "n" },
    { id: "images", path: "/images", key: "i" },
    { id: "storage", path: "/volumes", also: "/pools", key: "d" },
    { id: "providers", path: "/providers", key: "r", clusterWide: true }
  ],
  [
    { id: "projects", path: "/projects", key: "j" },
    { id: "access", path: "/access", also: "/audit", key: "c" },
    { id: "settings", path: "/settings", also: "/policies", key: "s", clusterWide: true }
  ]
];
var GRANTED = /^\/(|vms(\/usage|\/[^/]+\/[^/]+(\/(?!placement)[^/]+)?)?|operations(\/[^/]+)?|alerts|events|backups(\/restores)?|access)(\?|$)/;
var isGranted = (address) => !hasGrant() || GRANTED.test(address);
var isOffered = ({ path, clusterWide }) => isGranted(path) && (!clusterWide || seesCluster());
var navEntries = () => NAV_ENTRIES.map((group) => group.filter(isOffered)).filter((group) => group.length);
function find(pages2, path) {
  const parts = path.split("/");
  for (const page of pages2) {
    const pattern = page.path.split("/");
    if (pattern.length !== parts.length || !pattern.every((part, index) => part === "*" || part === parts[index])) continue;
    return { page, names: parts.filter((_3, index) => pattern[index] === "*").map(decodeURIComponent) };
  }
  return void 0;
}

// src/ui/control-position.ts
var CONTROLS = "a, input, button";
var rowOf = (element) => element.closest("tr[data-row]");
var rowId = (target) => target instanceof Element ? rowOf(target)?.dataset.row : void 0;
function positionOf(element) {
  const [row, cell] = [rowOf(element), element.closest("td")];
  if (!row || !cell) return void 0;
  return { row: row.dataset.row ?? "", cell: [...row.children].indexOf(cell), control: [...cell.querySelectorAll(CONTROLS)].indexOf(element) };
}
function controlAt(table, { row, cell, control }) {
  const found = table.querySelector(`tr[data-row="${CSS.escape(row)}"]`)?.children[cell];
  return found?.querySelectorAll(CONTROLS)[control];
}

// src/ui/dialog.tsx
var shown = new Cell(null);
var opened = 0;
var openDialog = (dialog) => shown.set(a3($, { children: dialog }, ++opened));
var closeDialog = () => shown.set(null);
var Dialogs = () => a3($, { children: useCell(shown) });
var MARGIN_PX = 8;
function place(popup, { x: x3, y: y3 }) {
  popup.style.left = `${Math.max(MARGIN_PX, Math.min(x3, innerWidth - popup.offsetWidth - MARGIN_PX))}px`;
  popup.style.top = `${Math.max(MARGIN_PX, Math.min(y3, innerHeight - popup.offsetHeight - MARGIN_PX))}px`;
}
function Dialog({ title, large, alert, at, onClose, children }) {
  const dialog = _2(null);
  const heading = j2();
  const unmounted = _2(false);
  d2(() => {
    const opener = document.activeElement;
    const table = opener?.closest("table");
    const position = opener && positionOf(opener);
    const own = dialog.current;
    own?.showModal();
    if (own && at) place(own, at);
    return () => {
      unmounted.current = true;
      own?.close();
      const now2 = table && position ? controlAt(table, position) : opener;
      if (now2?.isConnected) now2.focus();
    };
  }, []);
  const cancel = (event) => {
    if (event.target !== event.currentTarget) return;
    event.preventDefault();
    onClose?.();
  };
  const closed = () => !unmounted.current && (onClose ? onClose() : dialog.current?.showModal());
  const outside = (event) => {
    if (!at || event.target !== event.currentTarget) return;
    event.preventDefault();
    onClose?.();
  };
  return a3("dialog", { ref: dialog, role: alert ? "alertdialog" : void 0, class: at ? "popup" : large ? "large" : "", "aria-labelledby": heading, onCancel: cancel, onClose: closed, onClick: outside, onContextMenu: outside, children: [
    a3("h2", { id: heading, children: title }),
    children
  ] });
}

// src/pages/hosts/load.ts
function load(host) {
  const share2 = (used = "0", all = "0") => Number(all) ? Number(used) / Number(all) : 0;
  return Math.max(share2(host.usedCpuMillicores, host.cpuMillicores), share2(host.usedMemoryMib, host.memoryMib));
}
var physicalSize = ({ physicalCpuMillicores = "0", physicalMemoryMib = "0" }) => ({
  cpus: Number(physicalCpuMillicores) / 1e3 || void 0,
  memoryBytes: Number(physicalMemoryMib) * 1024 * 1024 || void 0
});
var isZone = (host) => !Number(host.cpuMillicores ?? 0) && host.status !== "lost";
var isUnfenced = ({ status, ended }) => status === "lost" && ended !== "agent" && ended !== "person";
var isAwake = ({ power = "awake" }) => power === "awake" || power === "testing";
function hostState(host) {
  if (host.status !== "lost" && !isAwake(host)) return host.power ?? "";
  if (host.status !== "ready") return host.status ?? "";
  if (Number(host.awayMs ?? 0)) return "away";
  return host.schedule === "open" || !host.schedule ? "ready" : host.schedule;
}

// src/ui/command.tsx
var COMMANDS_MAX = 5;
var CONTROLS2 = /[\0-\x08\x0b-\x1f\x7f]/g;
var escapeControl = (control) => `'$'\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}''`;
var shellQuote = (value = "") => !value ? "NAME" : /^[\w@%+=:,./-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`).replace(CONTROLS2, escapeControl)}'`;
function novacron(verb, names = [], options = {}) {
  const parts = ["novacron", verb, ...names.map(shellQuote)];
  for (const [option, value] of Object.entries(options)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one === void 0 || one === "" || one === false) continue;
      parts.push(one === true ? `--${option}` : `--${option}${String(one).startsWith("-") ? "=" : " "}${one === null ? "''" : shellQuote(String(one))}`);
    }
  }
  return parts.join(" ");
}
var WHOLE_CLUSTER = "-";
var scopeOption = (project = "") => ["", WHOLE_CLUSTER].includes(project) ? { cluster: true } : { project };
var inProject = (project) => project === "default" ? void 0 : project;
var allProjects = (list3) => session.get()?.project ? list3 : `${list3} -A`;
function Command({ line, plain: plain2 }) {
  const [copied, setCopied] = s2(false);
  const id = j2();
  const copy = async () => {
    await navigator.clipboard.writeText(line);
    setCopied(true);
    setTimeout(() => setCopied(false), 2e3);
  };
  return a3("div", { class: `command ${plain2 ? "plain" : ""}`, children: [
    a3("code", { id, tabIndex: 0, "aria-label": plain2 ? void 0 : text.command.label, children: line }),
    a3("button", { type: "button", class: "quiet small", "aria-describedby": plain2 ? void 0 : id, onClick: copy, children: copied ? text.command.copied : text.command.copy })
  ] });
}

// src/ui/field.tsx
var displayValue = ({ options, kind, value = "" }) => kind === "check" ? value === "true" ? text.merge.on : text.merge.off : options?.find(([option]) => option === value)?.[1] ?? (value || text.merge.nothing);
var SECRET = { type: "password" };
var PLAIN = { type: "text" };
var LONG = 28;
var SUGGESTIONS_MAX = 100;
var proposed = (all, typed) => all.length > SUGGESTIONS_MAX ? all.filter((value) => value.includes(typed)).slice(0, SUGGESTIONS_MAX) : all;
var SMALL_MEMORY_MIB = 256;
var SMALL_DISK_MIB = 1024;
function reading(name, kind, typed) {
  if (kind === "pairs" && /=.*,\s*[\w./-]+=/.test(typed)) return { note: text.form.comma, isDoubtful: true };
  if (kind !== "size" && kind !== "sizes") return void 0;
  const sizes = kind === "size" ? [typed.trim()] : typed.split(/[\s,]+/).filter(Boolean);
  const bare = sizes.filter((size) => !/[kmgt]/i.test(size) && toMib(size) > 0);
  if (!bare.length) return void 0;
  const small = bare.find((size) => toMib(size) < (/memory/i.test(name) ? SMALL_MEMORY_MIB : SMALL_DISK_MIB));
  const shown2 = text.form.size(sizes.map((size) => mib(toMib(size) || 0)));
  return { note: small ? `${shown2}. ${text.form.small(String(parseFloat(small)))}` : shown2, isDoubtful: small !== void 0 };
}
function Field({ name, label, hint, hintFor, kind = "text", options = [], suggestions, value, placeholder, required, current, error, autofocus, onChange }) {
  const id = j2();
  const read3 = reading(name, kind, current);
  const about2 = [read3 && `${id}-reading`, hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(" ") || void 0;
  const shared = { id, name, required, autofocus, "aria-describedby": about2, "aria-invalid": error ? true : void 0 };
  const onInput = (event) => onChange(event.currentTarget.value);
  const isLong = kind === "select" && (hintFor || options.some(([, word]) => word.length > LONG));
  const notes = a3($, { children: [
    read3 && a3("p", { class: read3.isDoubtful ? "doubtful" : "hint", id: `${id}-reading`, children: read3.note }),
    hint && a3("p", { class: "hint", id: `${id}-hint`, children: hint }),
    error && a3("p", { class: "wrong", id: `${id}-error`, children: withLinks(formatFieldError(error, kind)) })
  ] });
  if (kind === "check")
    return a3("div", { class: "field check", children: [
      a3("input", { ...shared, type: "checkbox", checked: current === "true", onChange: (event) => onChange(event.currentTarget.checked ? "true" : "") }),
      a3("label", { for: id, children: label }),
      notes
    ] });
  return a3("div", { class: `field of-${kind} ${isLong ? "long" : ""}`, children: [
    a3("label", { for: id, children: [
      label,
      !required && !placeholder && !value && kind !== "select" && a3("span", { class: "optional", children: text.form.optional })
    ] }),
    kind === "select" ? a3("select", { ...shared, value: current, onChange: onInput, children: (options.some(([value2]) => value2 === current) ? options : [[current, current], ...options]).map(([value2, word]) => a3("option", { value: value2, children: word }, value2)) }) : kind === "area" || kind === "pairs" || kind === "prose" || kind === "keys" || kind === "file" ? a3($, { children: [
      a3("textarea", { ...shared, rows: kind === "prose" ? 6 : 3, spellcheck: kind === "prose", placeholder, value: current, onInput }),
      kind === "file" && a3("input", { type: "file", "aria-label": text.form.file(label), onChange: (event) => void event.currentTarget.files?.[0]?.text().then(onChange) })
    ] }) : a3(
      "input",
      {
        ...shared,
        ...kind === "secret" ? SECRET : { ...PLAIN, list: suggestions && `${id}-list` },
        inputMode: { number: "numeric", price: "decimal" }[kind],
        autoComplete: "off",
        spellcheck: false,
        placeholder,
        value: current,
        onInput
      }
    ),
    suggestions && a3("datalist", { id: `${id}-list`, children: proposed(suggestions, current).map((value2) => a3("option", { value: value2 }, value2)) }),
    notes
  ] });
}

// src/ui/host-name.tsx
var firstLine = (notes) => notes?.split("\n", 1)[0];
var HostName = ({ name }) => !seesCluster() ? a3($, { children: name }) : a3("a", { href: urlPath`/hosts/${name}`, title: firstLine(hostNamed(name)?.description), children: name });

// src/ui/state.tsx
var API_STATES = {
  running: ["good", "disc"],
  pending: ["warn", "ring"],
  creating: ["busy", "half"],
  starting: ["busy", "half"],
  pausing: ["busy", "half"],
  paused: ["still", "bars"],
  stopping: ["busy", "half"],
  stopped: ["still", "square"],
  migrating: ["busy", "half"],
  restarting: ["warn", "half"],
  failed: ["bad", "cross"],
  unknown: ["bad", "triangle"],
  deleting: ["busy", "half"],
  passive: ["still", "ring"],
  queued: ["still", "ring"],
  unwinding: ["warn", "half"],
  done: ["good", "check"],
  rolled_back: ["warn", "cross"],
  stuck: ["bad", "triangle"],
  ready: ["good", "disc"],
  lost: ["bad", "triangle"],
  unattended: ["bad", "triangle"],
  asleep: ["still", "moon"],
  open: ["good", "disc"],
  cordoned: ["still", "lock"],
  draining: ["busy", "half"],
  drained: ["still", "lock"],
  leader: ["good", "disc"],
  voter: ["good", "disc"],
  learner: ["still", "ring"],
  joining: ["busy", "half"],
  critical: ["bad", "triangle"],
  warning: ["warn", "triangle"],
  info: ["still", "ring"],
  firing: ["bad", "triangle"],
  resolved: ["good", "check"],
  used: ["still", "check"],
  expired: ["still", "cross"]
};
var OTHER_STATES = {
  suspended: ["still", "moon"],
  memory: ["still", "moon"],
  underway: ["busy", "half"],
  emptying: ["busy", "half"],
  waking: ["busy", "half"],
  away: ["warn", "half"],
  silent: ["bad", "triangle"],
  stale: ["warn", "triangle"],
  refused: ["bad", "cross"],
  on_hold: ["warn", "bars"],
  known: ["still", "check"],
  silenced: ["still", "bars"],
  valid: ["good", "disc"],
  revoked: ["still", "cross"],
  missing: ["still", "ring"],
  locked: ["bad", "lock"],
  available: ["still", "ring"],
  attaching: ["busy", "half"],
  attached: ["good", "disc"],
  detaching: ["busy", "half"],
  restoring: ["busy", "half"],
  taking: ["busy", "half"],
  installing: ["busy", "half"],
  returning: ["busy", "half"],
  ended: ["still", "check"]
};
var SHAPES = {
  disc: a3("circle", { cx: "6", cy: "6", r: "4", fill: "currentColor" }),
  check: a3("path", { d: "M2 6.5 5 9.5 10.5 3" }),
  half: a3($, { children: [
    a3("circle", { cx: "6", cy: "6", r: "4.2" }),
    a3("path", { d: "M6 1.8a4.2 4.2 0 0 1 0 8.4z", fill: "currentColor", stroke: "none" })
  ] }),
  ring: a3("circle", { cx: "6", cy: "6", r: "4.2", "stroke-dasharray": "2 1.3" }),
  square: a3("rect", { x: "2.3", y: "2.3", width: "7.4", height: "7.4", rx: "1" }),
  bars: a3("path", { d: "M4 2v8M8 2v8" }),
  triangle: a3("path", { d: "M6 1.2 11.2 10.6H.8z", fill: "currentColor", stroke: "none" }),
  cross: a3("path", { d: "m2.5 2.5 7 7m0-7-7 7" }),
  moon: a3("path", { d: "M5 1.5A4.6 4.6 0 1 0 10.5 7 4 4 0 0 1 5 1.5z", fill: "currentColor", stroke: "none" }),
  lock: a3("path", { d: "M2.5 5.5h7v5h-7zM4 5.5V4a2 2 0 0 1 4 0v1.5" })
};
var appearance = (state) => API_STATES[state] ?? OTHER_STATES[state] ?? ["still", "ring"];
var vmState = ({ phase, suspended }) => suspended && phase === "stopped" ? "suspended" : phase;
function StateIcon({ state }) {
  const [tone, shape] = appearance(state);
  return a3("svg", { class: `sign ${tone}`, viewBox: "0 0 12 12", "aria-hidden": "true", children: SHAPES[shape] });
}
function State({ state, word }) {
  if (!state) return null;
  return a3("span", { class: `state ${appearance(state)[0]}`, children: [
    a3(StateIcon, { state }),
    word ?? text.states[state] ?? state
  ] });
}

// src/pages/operations/line.tsx
var operationState = ({ status }) => status === "running" ? "underway" : status ?? "";
var canRetry = ({ status, kind }) => status === "stuck" && !["batch", "drain", "restore"].includes(kind);
var isClusterWide = ({ kind }) => ["maintain", "rotate_ca", "shut_down"].includes(kind);
var maySteer = (operation) => isClusterWide(operation) ? hasRole("admin", "cluster") : hasRole("operator");
function kindName({ id, kind }) {
  const part = kind === "batch" ? operations.list().find(({ parent }) => parent === id) : void 0;
  return part ? text.operations.batch(kindName(part)) : text.kinds[kind] ?? kind;
}
var operationName = (operation) => [kindName(operation), operation.vm || operation.host || operation.volume || operation.store].filter(Boolean).join(" ");
function Subject({ operation }) {
  if (operation.vm) return a3("a", { href: urlPath`/vms/${operation.project}/${operation.vm}`, children: operation.vm });
  if (operation.store) return a3("a", { href: "/backups/stores", children: operation.store });
  return operation.host ? a3(HostName, { name: operation.host }) : null;
}
function Progress({ operation: { done, progress } }) {
  const total = Number(progress?.totalBytes ?? 0);
  return done || !total ? null : a3("span", { children: text.operations.copied(percent(total - Number(progress?.remainingBytes ?? 0), total)) });
}
var OperationLine = ({ operation }) => a3("span", { class: "operation-line", children: [
  a3(StateIcon, { state: operationState(operation) }),
  a3("a", { href: urlPath`/operations/${operation.id}`, children: kindName(operation) }),
  a3(Subject, { operation }),
  a3("small", { children: [
    text.states[operationState(operation)],
    " ",
    a3(Progress, { operation }),
    " ",
    a3(Time, { at: operation.endedAt || operation.createdAt })
  ] })
] });
var OperationState = ({ operation }) => a3(State, { state: operationState(operation) });

// src/live/group.ts
function groupBy(rows, by) {
  const groups = /* @__PURE__ */ new Map();
  for (const row of rows) {
    const group = groups.get(by(row));
    if (group) group.push(row);
    else groups.set(by(row), [row]);
  }
  return groups;
}

// src/ui/meter.tsx
function Meter({ label, part, whole, caption }) {
  const share2 = whole > 0 ? Math.min(1, part / whole) : 0;
  return a3("div", { class: `meter ${share2 > 0.95 ? "full" : share2 > 0.8 ? "high" : ""}`, children: [
    a3("span", { class: "label", children: label }),
    whole > 0 ? a3(Bar, { share: share2 }) : a3("span", {}),
    a3("span", { class: "words", children: caption })
  ] });
}
var width = (share2) => `${Math.round(100 * Math.min(1, share2))}%`;
var Bar = ({ share: share2, unserved = 0, neutral }) => a3("span", { class: `bar ${neutral ? "" : share2 > 0.95 ? "full" : share2 > 0.8 ? "high" : ""}`, "aria-hidden": "true", children: [
  unserved > 0 && a3("span", { class: "unserved", style: { width: width(share2 + unserved) } }),
  a3("span", { style: { width: width(share2) } })
] });

// src/pages/cost/use-costs.ts
var REFRESH = { kinds: ["vm", "project", "provider", "region", "host price", "power price"], minIntervalMs: 3e3, pollMs: 6e4 };
function useCosts(query, showsError = false) {
  const fetched = useFetch(query && `/v1/costs?${new URLSearchParams(query)}`, { ...REFRESH, showsError });
  if (fetched.value) setPriceCurrency(fetched.value.currency);
  return fetched;
}
var monthName = (month) => (/* @__PURE__ */ new Date(`${month}-01`)).toLocaleDateString(void 0, { month: "long", timeZone: "UTC" });

// src/pages/alerts/state.ts
var needsAttention = (alert) => alert.state === "firing" && !alert.acknowledgedBy && !alert.silence;
function alertState(alert) {
  if (alert.state !== "firing") return alert.state ?? "";
  return alert.silence ? "silenced" : alert.acknowledgedBy ? "known" : "firing";
}

// src/pages/overview/findings.ts
var t4 = text.problems;
var SOON_DAYS = 60;
function backupProblems({ statuses = [], counts } = {}) {
  const [missing, failed2] = [Number(counts?.missing ?? 0), Number(counts?.failed_test ?? 0)];
  const names = statuses.slice(0, missing).map(({ vm = "" }) => vm);
  const link = [t4.show, "/backups"];
  const found = [];
  if (missing) found.push({ id: "backups", level: "warning", title: t4.unsafe(missing, names[0] ?? ""), advice: t4.unsafeAdvice(names, missing), link });
  if (failed2) found.push({ id: "boot tests", level: "critical", title: t4.failedTests(failed2), advice: t4.failedTestsAdvice, link });
  return found;
}
var firstFull = ({ resources = [] }) => resources.filter(({ fullInDays }) => fullInDays !== void 0).sort((a4, b) => (a4.fullInDays ?? 0) - (b.fullInDays ?? 0))[0];
function capacityProblems(forecast) {
  const first = forecast?.likeHost ? firstFull(forecast) : void 0;
  const days = first?.fullInDays ?? Infinity;
  if (!first || days > SOON_DAYS) return [];
  return [{ id: "capacity", level: days ? "warning" : "critical", title: t4.full(first.resource, first.pool ?? "", days), advice: t4.fullAdvice, link: [t4.show, "/capacity"] }];
}
var lastRehearsal = ({ runs = [] }) => runs.find(({ kind, result }) => kind === "rehearsal" && (result === "passed" || result === "failed"));
function standbyProblems(standbys = []) {
  return standbys.flatMap((standby) => {
    const { project = "", state, message, inbound, outbound } = standby;
    const isUnproven = state === "ok" && inbound?.copies?.length && !lastRehearsal(standby);
    const advice = ["overdue", "degraded", "failing"].includes(state) && (message || t4.noReason) || outbound?.problem || outbound?.rolledBack || isUnproven && t4.unproven;
    return advice ? [{ id: `standby ${project}`, level: "warning", title: t4.standby(project), advice, link: [t4.open, urlPath`/recovery/${project}`] }] : [];
  });
}

// src/nav/palette.tsx
function Palette() {
  const [typed, setTyped] = s2("");
  const Search = useMore()?.Search;
  void loadMore();
  return a3(Dialog, { title: text.palette.title, large: true, onClose: closeDialog, children: Search ? a3(Search, { typed, setTyped }) : a3("input", { type: "text", "aria-label": text.palette.label, placeholder: text.palette.label, value: typed, onInput: (event) => setTyped(event.currentTarget.value) }) });
}

// src/pages/overview/majority.ts
var t5 = text.majority;
var RECOVERY = "docs/protection/cluster-backup.md#recover-from-a-lost-majority";
var about = ({ node, since }) => t5.about(node.name, node.apiAddress, since ? clockTime(since) : "");
function majorityProblems(cluster2, unreachable2) {
  const voters = (cluster2?.nodes ?? []).filter(({ role }) => role === "leader" || role === "voter");
  const lost = unreachable2.filter(({ node }) => voters.includes(node));
  if (!lost.length) return [{ id: "majority", level: "critical", title: t5.noQuorum, advice: t5.noQuorumAdvice, link: [text.problems.show, "/settings/nodes"] }];
  const needed = Math.floor(voters.length / 2) + 1 - (voters.length - lost.length);
  const names = lost.map(({ node }) => node.name);
  return [
    {
      id: "start",
      level: "critical",
      title: t5.start(names),
      advice: [t5.enough(needed, names.length), ...lost.map(about), t5.then].join(" "),
      copy: lost.map(({ node }) => `${node.name} ${node.apiAddress}`).join("\n")
    },
    { id: "recover", level: "warning", title: t5.never(names.length), advice: t5.alone(cluster2?.answeredBy ?? ""), link: [t5.how, RECOVERY] }
  ];
}

// src/pages/overview/problems.ts
var UNREACHABLE_MS = 1e4;
var PENDING_MS = 1e4;
var t6 = text.problems;
var list2 = (address) => [t6.show, address];
function unreachableNodes(cluster2) {
  if (!cluster2?.fromLeader) return unreachableSince(cluster2?.nodes).map(({ node }) => node);
  const follows = ({ role, asleep }) => !asleep && (role === "voter" || role === "learner");
  return (cluster2.nodes ?? []).filter((node) => follows(node) && !(Number(node.silentMs ?? Infinity) <= UNREACHABLE_MS));
}
var nodeState = ({ role, asleep }) => asleep ? "asleep" : role ?? "";
function problems(state) {
  const stuck = state.operations.filter(({ status }) => status === "stuck");
  const guests = vmProblems(state.vms, stuck);
  const covered = new Set(guests.flatMap((problem) => problem.stuck ?? []));
  const others = operationProblems(stuck.filter((operation) => !covered.has(operation)));
  const found = [...nodeProblems(state), ...hostProblems(state), ...guests, ...others, ...providerProblems(state.providers), ...receiverProblems(state.cluster)];
  found.push(...reportedProblems(state.cluster), ...upkeepProblems(state.cluster));
  found.push(...backupProblems(state.backups), ...capacityProblems(state.capacity), ...standbyProblems(state.standbys));
  const broken = new Set(state.vms.filter(({ phase = "" }) => BROKEN.includes(phase)).map((vm) => nameOf(vm.project, vm.name)));
  const rest = state.alerts.filter((alert) => needsAttention(alert) && !isCovered(alert, state, broken) && !isSurpassed(alert, state.alerts));
  return [...found, ...alertProblems(rest)].sort((a4, b) => rank(a4) - rank(b));
}
var nameOf = (project = "", vm = "") => `${project}/${vm}`;
var rank = ({ level }) => level === "critical" ? 0 : 1;
function nodeProblems({ cluster: cluster2, hosts: hosts3, vms: vms3 }) {
  const unreachable2 = unreachableNodes(cluster2);
  const noTolerance = cluster2?.fromLeader && !cluster2.losable && (cluster2.nodes?.length ?? 0) >= 3;
  const found = unreachable2.map((node) => {
    const own = hosts3.filter((host) => host.node === node.name && host.status === "lost");
    const only = own.length === 1 ? own[0] : void 0;
    return {
      id: `node ${node.name}`,
      level: "critical",
      title: t6.node(node.name ?? ""),
      advice: t6.nodeAdvice(own.length, countVmsOn(vms3, own), Boolean(noTolerance)),
      link: own.length ? list2(`/hosts?q=${encodeURIComponent(`node:${node.name}`)}`) : list2("/settings/nodes"),
      confirm: only && countVmsOn(vms3, own) && isUnfenced(only) ? only : void 0
    };
  });
  if (cluster2 && !cluster2.leader) found.push({ id: "leader", level: "critical", title: t6.leaderless, advice: t6.leaderlessAdvice, link: list2("/settings/nodes") });
  else if (noTolerance && !unreachable2.length) found.push({ id: "quorum", level: "critical", title: t6.quorum, advice: t6.quorumAdvice, link: list2("/settings/nodes") });
  return found;
}
var countVmsOn = (vms3, hosts3) => {
  const names = new Set(hosts3.map(({ name }) => name));
  return vms3.filter(({ host }) => names.has(host)).length;
};
function hostProblems({ cluster: cluster2, hosts: hosts3, vms: vms3 }) {
  const unreachable2 = new Set(unreachableNodes(cluster2).map(({ name }) => name));
  const lost = hosts3.filter(({ status, node, driver }) => status === "lost" && !unreachable2.has(node) && driver);
  return lost.map((host) => {
    const guests = countVmsOn(vms3, [host]);
    return {
      id: `host ${host.id}`,
      level: "critical",
      title: t6.host(host.name ?? ""),
      advice: !guests ? t6.hostEmpty : isUnfenced(host) ? t6.hostAdvice(guests) : t6.hostEnded(guests),
      link: [t6.open, urlPath`/hosts/${host.name}`],
      confirm: guests && isUnfenced(host) ? host : void 0
    };
  });
}
function vmProblems(vms3, stuck) {
  const old = Date.now() - PENDING_MS;
  return [
    ...grouped(vms3.filter(({ phase, createdAt }) => phase === "pending" && Date.parse(createdAt ?? "") < old), "pending", stuck),
    ...grouped(vms3.filter(({ phase }) => phase === "failed"), "failed", stuck)
  ];
}
function grouped(vms3, phase, stuck) {
  const operations2 = new Map(stuck.map((operation) => [nameOf(operation.project, operation.vm), operation]));
  return [...groupBy(vms3, ({ message = "" }) => message)].map(([reason, same]) => ({
    id: `${phase} ${reason}`,
    level: phase === "failed" ? "critical" : "warning",
    title: t6[phase](same.length, same[0]?.name ?? ""),
    advice: reason || t6.noReason,
    link: same.length === 1 ? [t6.why, urlPath`/vms/${same[0]?.project}/${same[0]?.name}/placement`] : list2(`/vms?q=state:${phase}`),
    stuck: same.flatMap(({ project, name }) => operations2.get(nameOf(project, name)) ?? [])
  }));
}
function operationProblems(stuck) {
  return stuck.map((operation) => ({
    id: `operation ${operation.id}`,
    level: "critical",
    title: t6.stuck(kindName(operation), operation.vm || operation.host || operation.store || ""),
    advice: operation.message || t6.noReason,
    link: [t6.open, urlPath`/operations/${operation.id}`],
    stuck: [operation].filter(canRetry)
  }));
}
function providerProblems(providers) {
  return providers.filter(({ status }) => status === "refused" || status === "on_hold").map((provider) => ({
    id: `provider ${provider.id}`,
    level: "warning",
    title: t6.provider(provider.name ?? "", text.states[provider.status ?? ""] ?? ""),
    advice: provider.message ?? "",
    link: [t6.open, urlPath`/providers/${provider.name}`]
  }));
}
var receiverProblems = (cluster2) => Object.entries(cluster2?.receiverFailures ?? {}).filter(([, reason]) => !cluster2?.nodes?.some(({ problems: problems2 = [] }) => problems2.some(({ message }) => message === reason))).map(([name, advice]) => ({ id: `receiver ${name}`, level: "warning", title: t6.receiver(name), advice, link: list2("/alerts") }));
function reportedProblems(cluster2) {
  const all = (cluster2?.nodes ?? []).flatMap(({ name: node, problems: problems2 = [] }) => problems2.map((problem) => ({ ...problem, node })));
  return [...groupBy(all, ({ kind, name }) => `${kind} ${name}`)].map(([id, same]) => {
    const { kind, name = "", message, remedy } = same[0] ?? {};
    const nodes = [...new Set(same.map(({ node }) => node))];
    const title = kind === "audit_receiver" ? t6.auditReceiver(name, nodes) : t6.task(name, nodes);
    return { id, level: "warning", title, advice: `${message}; ${remedy}`, link: list2("/settings/nodes") };
  });
}
function upkeepProblems(cluster2) {
  return (cluster2?.activities ?? []).flatMap(({ kind, operation, message = "", problems: problems2 = [] }) => {
    if (kind !== "shutdown" && kind !== "rotation") return [];
    const level = kind === "shutdown" || problems2.length ? "critical" : "warning";
    const advice = [message, ...problems2].filter(Boolean).join("; ");
    return [{ id: kind, level, title: t6[kind], advice, link: [t6.open, urlPath`/operations/${operation}`] }];
  });
}
var CLUSTER_RULES = ["quorum-at-risk", "node-silent", "operation-stuck", "rotation-stalled", "shutdown-unfinished"];
var NODE_RULES = ["audit-receiver-failing", "task-failing"];
var STANDBY_RULES = ["standby-overdue", "rehearsal-failed"];
var BACKUP_STATES = { "backup-overdue": "missing", "boot-test-failed": "failed_test" };
var BROKEN = ["pending", "failed", "unknown"];
function isCovered({ of, name, project, rule = "" }, { hosts: hosts3, cluster: cluster2, providers, backups, standbys }, broken) {
  if (STANDBY_RULES.includes(rule)) return standbyProblems(standbys?.filter((standby) => standby.project === project)).length > 0;
  switch (of) {
    case "host":
      return hosts3.some((host) => host.name === name && host.status === "lost");
    case "vm":
      return broken.has(nameOf(project, name)) || Number(backups?.counts?.[BACKUP_STATES[rule] ?? ""]) > 0;
    case "node":
      return NODE_RULES.includes(rule) || unreachableNodes(cluster2).some((node) => node.name === name);
    case "provider":
      return providers.some((provider) => provider.name === name && provider.status !== "ready");
    default:
      return CLUSTER_RULES.includes(rule);
  }
}
var BUDGET_RULES = ["budget-50", "budget-80", "budget-100"];
function isSurpassed({ rule = "", of, name }, all) {
  const higher = BUDGET_RULES.includes(rule) ? BUDGET_RULES.slice(BUDGET_RULES.indexOf(rule) + 1) : [];
  return all.some((other) => other.state === "firing" && other.of === of && other.name === name && higher.includes(other.rule ?? ""));
}
function alertProblems(alerts2) {
  return [...groupBy(alerts2, ({ rule = "" }) => rule)].map(([rule, same]) => {
    const [, summary = "", details] = /^(.*?)(?: \((.*)\))?$/s.exec(same[0]?.summary || rule) ?? [];
    return {
      id: `alert ${rule}`,
      level: same.some(({ severity }) => severity === "critical") ? "critical" : "warning",
      title: t6.alert(summary, same.map(({ name }) => name ?? "")),
      advice: t6.alertAdvice(rule, details),
      link: [t6.open, `/alerts?q=${encodeURIComponent(rule)}`],
      rule,
      alert: same.length === 1 ? same[0] : void 0
    };
  });
}

// src/pages/overview/use-problems.ts
var MIN_INTERVAL_MS3 = 1e4;
var POLL_MS = 6e4;
function useFindings(clusterWide) {
  const kinds2 = ["backup", "backup policy", "vm", "alert"];
  const backups = useFetch("/v1/projects/-/backup-statuses?page.pageSize=3", { kinds: kinds2, minIntervalMs: MIN_INTERVAL_MS3 });
  const capacity = useFetch(clusterWide ? "/v1/capacity" : void 0, { pollMs: POLL_MS });
  const standbys = useFetch(hasGrant() ? void 0 : "/v1/standbys", { kinds: ["standby", "alert"], minIntervalMs: MIN_INTERVAL_MS3, pollMs: POLL_MS });
  const isLoaded = [backups, ...hasGrant() ? [] : [standbys], ...clusterWide ? [capacity] : []].every(({ value, error }) => value || error);
  return { isLoaded, backups: backups.value, capacity: capacity.value, standbys: standbys.value?.standbys };
}
function useProblems() {
  const clusterWide = seesCluster();
  const clusterInfo = useCell(cluster);
  const state = useCell(freshness);
  const rows = { hosts: useRows(hosts2), vms: useRows(vms2), operations: useRows(operations), alerts: useRows(alerts) };
  const fetched = useFetch(clusterWide ? "/v1/providers" : void 0, { kinds: ["provider"] });
  const { isLoaded, ...findings } = useFindings(clusterWide);
  if (state === "frozen") return { ready: true, problems: majorityProblems(clusterInfo, unreachableSince(clusterInfo?.nodes)) };
  const ready = state === "current" && isLoaded && vms2.complete && alerts.complete && operations.complete && hosts2.complete;
  return { ready, problems: ready ? problems({ ...rows, ...findings, cluster: clusterWide ? clusterInfo : void 0, providers: fetched.value?.providers ?? [] }) : [] };
}

// src/shell/nav.tsx
function Nav() {
  const { path } = useCell(route);
  const [open, setOpen] = s2(false);
  const ViewLinks = useMore()?.ViewLinks;
  const here = (navEntry) => navEntry === "/" ? path === "/" : path === navEntry || path.startsWith(`${navEntry}/`);
  return a3("nav", { class: open ? "open" : "", "aria-label": text.nav.label, children: [
    a3(NavHeader, { open, setOpen, children: a3(ClusterName, {}) }),
    a3("div", { class: "spots", onClick: () => setOpen(false), children: [
      a3("button", { type: "button", class: "find", onClick: () => openDialog(a3(Palette, {})), children: [
        text.nav.find,
        a3("kbd", { children: "Ctrl K" })
      ] }),
      navEntries().map((group) => a3("ul", { children: group.map((navEntry) => a3("li", { children: [
        a3("a", { href: navEntry.path, "aria-current": here(navEntry.path) || path === navEntry.also ? "page" : void 0, children: [
          text.pages[navEntry.id],
          navEntry.id === "overview" && a3(ProblemBadge, {})
        ] }),
        navEntry.id === "vms" && ViewLinks && a3(ViewLinks, {})
      ] }, navEntry.id)) }, group[0]?.id)),
      a3(CurrentUser, {})
    ] })
  ] });
}
var NavHeader = ({ open, setOpen, children }) => a3("header", { children: [
  a3("a", { class: "brand", href: "/", children: [
    a3("img", { src: "/icon.svg", alt: "", width: "22", height: "22" }),
    children
  ] }),
  a3("button", { type: "button", class: "quiet menu", "aria-expanded": open, onClick: () => setOpen(!open), children: text.nav.menu })
] });
var ClusterName = () => a3("span", { children: useCell(cluster)?.name ?? "NovaCron" });
function ProblemBadge() {
  const count2 = useProblems().problems.length;
  y2(() => problemCount.set(count2), [count2]);
  return count2 ? a3("span", { class: "badge", title: text.overview.problemCount(count2), children: count2 }) : null;
}
function CurrentUser() {
  const user = useCell(session);
  return a3("div", { class: "who", children: [
    a3("span", { title: user?.project ? text.nav.scope(user.project) : void 0, children: [
      user?.credential,
      a3("small", { children: [user?.only ? text.nav.only(user.only) : user?.role, user?.project].filter(Boolean).join(" · ") })
    ] }),
    a3("button", { type: "button", class: "quiet small", onClick: signOut, children: text.nav.signOut })
  ] });
}

// src/ui/secret.tsx
var FileLink = ({ name, content }) => a3("div", { class: "file", children: a3("a", { class: "button", download: name, href: `data:application/json,${encodeURIComponent(content)}`, children: text.form.download(name) }) });
var Secret = ({ title, hint, secret, command, file }) => a3(Dialog, { title, onClose: closeDialog, children: [
  a3("p", { children: hint }),
  a3(Command, { line: secret, plain: !command }),
  file && a3(FileLink, { ...file }),
  a3("div", { class: "buttons", children: a3("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.kept }) })
] });

export {
  r,
  $,
  J,
  s2 as s,
  y2 as y,
  d2 as d,
  _2 as _,
  A2 as A,
  F2 as F,
  j2 as j,
  Cell,
  useSources,
  useCell,
  n2 as n,
  vms,
  listed,
  counted,
  text,
  ApiError,
  renewal,
  Declined,
  questions,
  UI_HEADER,
  getWithSecrets,
  get,
  dryRun,
  review,
  change,
  hadNoEffect,
  deleteUnused,
  post,
  postAndWait,
  stream,
  messages,
  send,
  toApiError,
  session,
  sessionEnded,
  codeRejected,
  signIn,
  issuers,
  signInError,
  redirectToIssuer,
  recheckSession,
  signOut,
  initSession,
  hasGrant,
  seesCluster,
  may,
  hasRole,
  setPriceCurrency,
  count,
  decimal,
  percent,
  bytes,
  mib,
  money,
  roundMoney,
  unitPrice,
  monthly,
  perHour,
  perMonth,
  roundTrips,
  sizeInput,
  toMib,
  diskRates,
  freshness,
  cluster,
  asOf,
  unreachableSince,
  older,
  useRows,
  alertId,
  vms2,
  hosts2 as hosts,
  operations,
  alerts,
  VMS_MAX,
  hostNamed,
  vmNamed,
  changesOf,
  start,
  useHostsWithAllocation,
  NAV_ENTRIES,
  isGranted,
  navEntries,
  find,
  route,
  urlPath,
  navigate,
  replacePath,
  setQuery,
  useQuery,
  followLinks,
  formatMessage,
  errorMessage,
  fieldError,
  errorTopic,
  notices,
  newNoticeId,
  removeNotice,
  setNotice,
  showNotice,
  showError,
  a3 as a,
  ManualLink,
  isTopic,
  withLinks,
  linkedMessage,
  ErrorLink,
  ErrorText,
  placeholderText,
  useFetch,
  now,
  showExactTimes,
  ago,
  clockTime,
  exactTime,
  Time,
  formatDuration,
  durationInput,
  toMs,
  age,
  useBlocker,
  Outdated,
  ActionGroup,
  backgroundStatus,
  Heading,
  rowId,
  positionOf,
  controlAt,
  openDialog,
  closeDialog,
  Dialogs,
  Dialog,
  load,
  physicalSize,
  isZone,
  isUnfenced,
  isAwake,
  hostState,
  COMMANDS_MAX,
  novacron,
  WHOLE_CLUSTER,
  scopeOption,
  inProject,
  allProjects,
  Command,
  displayValue,
  Field,
  firstLine,
  HostName,
  appearance,
  vmState,
  StateIcon,
  State,
  operationState,
  canRetry,
  isClusterWide,
  maySteer,
  kindName,
  operationName,
  Subject,
  Progress,
  OperationLine,
  OperationState,
  groupBy,
  Meter,
  Bar,
  FileLink,
  Secret,
  REFRESH,
  useCosts,
  monthName,
  alertState,
  SOON_DAYS,
  firstFull,
  lastRehearsal,
  Palette,
  unreachableNodes,
  nodeState,
  useProblems,
  Nav,
  NavHeader,
  loadMore,
  useMore,
  withMore,
  lazy
};
