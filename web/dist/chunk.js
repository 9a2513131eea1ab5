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
function x(n3, t11) {
  this.props = n3, this.context = t11, this.__g = 0;
}
function S(n3, t11) {
  if (null != t11) {
    for (var r3; t11 < n3.__k.length; t11++) if ((r3 = n3.__k[t11]) && r3.__e) return r3.__e;
    if ("function" != typeof n3.type || n3.props.__P) return null;
  }
  return n3.__ && S(n3.__, n3.__i + 1);
}
function C(t11) {
  (8 & t11.__g || (t11.__g |= 8, i.push(t11), u++)) && f == n.debounceRendering || ((f = n.debounceRendering) || queueMicrotask)(j);
}
function j() {
  try {
    for (var t11, r3, e3, l3, c3, a4, s3, p3 = 1; i.length; ) if (n.__k && n.__k(), i.length > p3 && i.sort(o), t11 = i.shift(), p3 = i.length, t11 && 8 & t11.__g && (c3 = t11.__P) && (l3 = (r3 = t11.__v).__e, a4 = [], s3 = [], (e3 = _({ constructor: h }, r3)).__v = r3.__v + 1, n.vnode && n.vnode(e3), N(c3, e3, r3, t11.__n, c3.namespaceURI, 32 & r3.__u ? [l3] : null, a4, l3 || S(r3), 32 & r3.__u, s3), e3.__v = r3.__v, e3.__.__k[e3.__i] = e3, B(a4, e3, s3), r3.__ = r3.__e = null, e3.__e != l3)) for (; (e3 = e3.__) && e3.__c && !e3.props.__P; ) e3.__e = null, e3.__k.some(function(n3) {
      return n3 && (e3.__e = n3.__e);
    });
  } finally {
    (u = i.length) && (f || queueMicrotask)(j);
  }
}
function L(n3, t11, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
  var s3, h3, v3, d3, _3, g3, k2, b = i3.__k || y;
  for (w(t11) || (t11 = [t11]), l3 = H(r3, t11, b, l3, g3 = t11.length), s3 = 0; s3 < g3; s3++) null != (v3 = r3.__k[s3]) && (h3 = ~v3.__i && b[v3.__i] || p, v3.__i = s3, k2 = N(n3, v3, h3, f5, u3, o4, e3, l3, c3, a4), d3 = v3.__e, (h3.ref != v3.ref || 8 & h3.__u) && (h3.ref && E(h3.ref, null, v3, h3), v3.ref && a4.push(v3.ref, v3.__c || d3, v3)), _3 = _3 || d3, !(4 & v3.__u) || v3.__v && l3 && l3 == h3.__e && "function" == typeof v3.type ? "function" == typeof v3.type && void 0 !== k2 ? l3 = k2 : d3 && (l3 = d3.nextSibling) : l3 = I(v3, l3, n3, !h3.__v), h3.__ && (h3.__ = h3.__e = null), v3.__u &= -21);
  return r3.__e = _3, l3;
}
function H(n3, t11, r3, i3, f5) {
  var u3, o4, e3, l3, c3, a4, s3, p3, y3, v3 = r3.length, d3 = v3, _3 = 0, g3 = 0, k2 = n3.__k = Array(f5);
  for (u3 = 0; u3 < f5; u3++) null != (o4 = t11[u3]) && "boolean" != typeof o4 && "function" != typeof o4 ? ("object" != typeof o4 || o4.constructor === String ? o4 = k2[u3] = m(null, o4) : w(o4) ? o4 = k2[u3] = m($, { children: o4 }) : o4.constructor === h && o4.__b ? o4 = k2[u3] = m(o4.type, o4.props, o4.key, o4.ref, o4.__v) : k2[u3] = o4, l3 = u3 + _3, o4.__ = n3, o4.__b = n3.__b + 1, e3 = null, ~(c3 = o4.__i = A(o4, r3, l3, d3)) && (d3--, (e3 = r3[c3]) && (e3.__u |= 2)), e3 && e3.__v ? (o4.__u |= 16, c3 == l3 - 1 ? _3-- : c3 == l3 + 1 ? _3++ : c3 != l3 && (c3 > l3 ? _3-- : _3++, g3 = 1)) : (~c3 || (f5 > v3 ? _3-- : f5 < v3 && _3++), "function" != typeof o4.type && (o4.__u |= 4))) : k2[u3] = null;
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
function I(n3, t11, r3, i3) {
  var f5, u3, o4, e3, l3;
  if ("function" == typeof n3.type) {
    if (n3.props.__P) return t11;
    if (f5 = n3.__k) for (u3 = 0; u3 < f5.length; u3++) (o4 = f5[u3]) && (o4.__ = n3, t11 = I(o4, t11, r3, false));
    return t11;
  }
  for (t11 && !t11.parentNode && (t11 = S(n3)) && !t11.parentNode && (t11 = null), e3 = n3.__e, l3 = t11; l3 && 8 == l3.nodeType; ) l3 = l3.nextSibling;
  for (e3 != l3 && (!i3 && r3.moveBefore && e3.parentNode ? r3.moveBefore(e3, t11) : r3.insertBefore(e3, t11 || null)), t11 = e3; (t11 = t11 && t11.nextSibling) && 8 == t11.nodeType && !t11.data.startsWith("$s"); ) ;
  return t11;
}
function A(n3, t11, r3, i3) {
  var f5, u3 = n3.key, o4 = n3.type, e3 = t11[r3], l3 = e3 && !(2 & e3.__u);
  if (null === e3 && null == u3 || l3 && u3 == e3.key && o4 == e3.type) return r3;
  if (i3 > (l3 ? 1 : 0)) {
    for (f5 = r3 - 1; f5 >= 0; f5--) if ((e3 = t11[f5]) && !(2 & e3.__u) && u3 == e3.key && o4 == e3.type) return f5;
    for (f5 = r3 + 1; f5 < t11.length; f5++) if ((e3 = t11[f5]) && !(2 & e3.__u) && u3 == e3.key && o4 == e3.type) return f5;
  }
  return -1;
}
function O(n3, t11, r3) {
  null == r3 && (r3 = ""), "-" == t11[0] ? n3.setProperty(t11, r3) : n3[t11] = r3;
}
function P(n3, t11, r3, i3, f5) {
  var u3, o4;
  if ("style" == t11) if ("string" == typeof r3) n3.style.cssText = r3;
  else {
    if ("string" == typeof i3 && (n3.style.cssText = i3 = ""), i3) for (t11 in i3) r3 && t11 in r3 || O(n3.style, t11);
    if (r3) for (t11 in r3) i3 && r3[t11] === i3[t11] || O(n3.style, t11, r3[t11]);
  }
  else if ("o" == t11[0] && "n" == t11[1]) "function" != typeof r3 && (r3 = null), (n3.__e || (n3.__e = {}))[t11] = r3, r3 && "function" == typeof i3 || (o4 = a[t11] || (a[t11] = T(t11)), (n3.__a || (n3.__a = {}))[t11] = c, u3 = t11 != (t11 = t11.replace(l, "$1")), (t11 = t11.slice(2))[0] < "a" && (t11 = t11.toLowerCase()), r3 ? n3.addEventListener(t11, o4, u3) : n3.removeEventListener(t11, o4, u3));
  else {
    if ("http://www.w3.org/2000/svg" == f5) t11 = t11.replace(/xlink(H|:h)/, "h").replace(/sName$/, "s");
    else if ("width" != t11 && "height" != t11 && "href" != t11 && "list" != t11 && "form" != t11 && "tabIndex" != t11 && "download" != t11 && "rowSpan" != t11 && "colSpan" != t11 && "role" != t11 && "popover" != t11 && t11 in n3) try {
      return void (n3[t11] = null == r3 ? "" : r3);
    } catch (n4) {
    }
    if ("function" == typeof r3) return;
    null == r3 || false === r3 && "-" != t11[4] ? n3.removeAttribute(t11) : n3.setAttribute(t11, "popover" == t11 && 1 == r3 ? "" : r3);
  }
}
function T(t11) {
  return function(r3) {
    var i3 = this.__e;
    if (i3) {
      if (i3 = i3[t11], null == r3[e]) r3[e] = c++;
      else if (r3[e] < this.__a[t11]) return;
      return i3(n.event ? n.event(r3) : r3);
    }
  };
}
function N(t11, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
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
      w2.context = j3, w2.props = m3, w2.__P = t11, w2.__g &= -5, H2 = n.__r, I2 = M ? 1 : 25;
      do {
        w2.__g &= -9, H2 && H2(r3), s3 = w2.render(w2.props, w2.state = w2.__s, w2.context);
      } while (8 & w2.__g && --I2);
      M && (y.push.apply(w2.__h, w2.__k), w2.__k = []), w2.state = w2.__s, w2.getChildContext && (f5 = _({}, f5, w2.getChildContext())), M && i3.__c && w2.getSnapshotBeforeUpdate && (b = w2.getSnapshotBeforeUpdate(d3, k2)), q = s3 && s3.type === $ && null == s3.key ? s3.props.children : s3, m3.__P && (s3 = l3, u3 = (t11 = m3.__P).namespaceURI, c3 = o4 = null, i3.props && i3.props.__P != t11 && (i3.__k.some(function(n3) {
        n3 && F(n3, n3);
      }), i3.__k = null), l3 = i3.__k && S(i3, 0)), l3 = L(t11, q, r3, i3, f5, u3, o4, e3, l3, c3, a4), m3.__P && (r3.__e = null, l3 = s3), r3.__u &= -161, p3 && p3.some(g), w2.__h.length && e3.push(w2), 1 & w2.__g && (w2.__g &= -4);
    } catch (t12) {
      if (e3.length = v3, r3.__v = null, c3 || o4) if (t12 && t12.then) {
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
      }), t12 && t12.then || z(r3), (s3 = i3.__c) && s3.__v != r3 && ((r3.__c = s3).__v = r3), n.__e(t12, r3, i3);
    }
  } else l3 = r3.__e = D(i3.__e, r3, i3, f5, u3, o4, e3, c3, a4, t11);
  return (s3 = n.diffed) && s3(r3), l3;
}
function V(n3, t11) {
  if (n3 && 8 == n3.nodeType && n3.data.startsWith("$s")) for (var r3 = 1; n3 = n3.nextSibling; ) {
    if (8 == n3.nodeType) {
      if (n3.data.startsWith("$s")) r3++;
      else if (n3.data.startsWith("/$s") && !--r3) return n3;
    }
    t11 && t11.push(n3);
  }
}
function z(n3) {
  n3 && (n3.__c && (n3.__c.__g |= 4), n3.__k && n3.__k.some(z));
}
function B(t11, r3, i3) {
  for (var f5 = 0; f5 < i3.length; ) E(i3[f5++], i3[f5++], i3[f5++]);
  n.__c && n.__c(r3, t11), t11.some(function(r4) {
    try {
      t11 = r4.__h, r4.__h = [], t11.some(function(n3) {
        n3.call(r4);
      });
    } catch (t12) {
      n.__e(t12, r4.__v);
    }
  });
}
function D(t11, r3, i3, f5, u3, o4, e3, l3, c3, a4) {
  var s3, h3, y3, w2, _3, k2, b, m3, M = i3.props || p, $2 = r3.props, x3 = r3.type;
  if ("svg" == x3 ? u3 = "http://www.w3.org/2000/svg" : "math" == x3 ? u3 = "http://www.w3.org/1998/Math/MathML" : u3 || (u3 = "http://www.w3.org/1999/xhtml"), o4) {
    for (s3 = 0; s3 < o4.length; s3++) if ((_3 = o4[s3]) && (x3 ? _3.localName == x3 : 3 == _3.nodeType)) {
      t11 = _3, o4[s3] = null;
      break;
    }
  }
  if (!t11) {
    if (m3 = a4.ownerDocument || document, !x3) return m3.createTextNode($2);
    t11 = m3.createElementNS(u3, x3, $2.is ? $2 : a4), l3 && (n.__m && n.__m(r3, o4), l3 = false), o4 = null;
  }
  if (x3) {
    if (a4 = "template" == x3 && t11.content || t11, o4 = "textarea" == x3 && null != $2.defaultValue ? null : o4 && d.call(a4.childNodes), !l3 && o4) for (M = {}, s3 = 0; s3 < t11.attributes.length; s3++) M[(_3 = t11.attributes[s3]).name] = _3.value;
    for (s3 in M) _3 = M[s3], "dangerouslySetInnerHTML" == s3 ? y3 = _3 : "children" == s3 || s3 in $2 || "value" == s3 && "defaultValue" in $2 || "checked" == s3 && "defaultChecked" in $2 || P(t11, s3, null, _3, u3);
    for (s3 in $2) _3 = $2[s3], "children" == s3 ? w2 = _3 : "dangerouslySetInnerHTML" == s3 ? h3 = _3 : "value" == s3 ? k2 = _3 : "checked" == s3 ? b = _3 : l3 && "function" != typeof _3 || M[s3] === _3 || P(t11, s3, _3, M[s3], u3);
    h3 ? (l3 || y3 && (h3.__html == y3.__html || h3.__html == t11.innerHTML) || (t11.innerHTML = h3.__html), r3.__k = []) : (y3 && (t11.textContent = ""), ("foreignObject" == x3 || "http://www.w3.org/1998/Math/MathML" == u3 && v.test(x3)) && (u3 = "http://www.w3.org/1999/xhtml"), L(a4, w2, r3, i3, f5, u3, o4, e3, o4 ? o4[0] : i3.__k && S(i3, 0), l3, c3), o4 && o4.some(g)), l3 && "textarea" != x3 || (s3 = "value", "progress" == x3 && null == k2 ? t11.removeAttribute(s3) : null == k2 || k2 === t11[s3] && ("progress" != x3 || k2) || P(t11, s3, k2, M[s3], u3), s3 = "checked", null != b && b != t11[s3] && P(t11, s3, b, M[s3], u3));
  } else M === $2 || l3 && t11.data == $2 || (t11.data = $2);
  return t11;
}
function E(t11, r3, i3, f5) {
  try {
    "function" == typeof t11 ? r3 ? r3.__x = t11(r3) || 1 : f5 && (f5 = f5.__c || f5.__e) && (r3 = f5.__x) && (f5.__x = null, "function" == typeof r3 ? r3() : t11(null)) : t11.current = r3;
  } catch (t12) {
    n.__e(t12, i3);
  }
}
function F(t11, r3, i3) {
  var f5, u3, o4, e3;
  if (n.unmount && n.unmount(t11), !(f5 = t11.ref) || f5.current && f5.current != t11.__e || E(f5, null, r3, t11), f5 = t11.__c) {
    if (f5.componentWillUnmount) try {
      f5.componentWillUnmount();
    } catch (t12) {
      n.__e(t12, r3);
    }
    f5.__P = f5.__n = null;
  }
  if (f5 = t11.__k) for (e3 = 0; e3 < f5.length; e3++) f5[e3] && F(f5[e3], r3, "function" != typeof t11.type || i3 && !t11.props.__P);
  i3 || ((f5 = t11.__c) && (f5 = f5.__z) && (u3 = V(f5, o4 = [])) && (f5 == t11.__e && o4.some(g), g(u3), g(f5)), g(t11.__e)), t11.__e = t11.__c = t11.__ = null;
}
function G(n3, t11, r3) {
  return this.constructor(n3, r3);
}
function J(t11, r3) {
  var i3, f5, u3, o4;
  n.__ && n.__(t11, r3), 9 == r3.nodeType && (r3 = r3.documentElement), f5 = (i3 = t11 && 32 & t11.__u) ? null : r3.__k, r3.__k = m($, { children: [t11] }), u3 = [], o4 = [], N(r3, r3.__k, f5 || p, p, r3.namespaceURI, f5 ? null : r3.firstChild ? d.call(r3.childNodes) : null, u3, f5 ? f5.__e : r3.firstChild, i3, o4), B(u3, r3.__k, o4), r3.__k.props.children = null;
}
n = { __e: function(n3, t11, r3, i3) {
  for (var f5, o4, e3; t11 = t11.__; ) if ((f5 = t11.__c) && (t11 = f5.__v) && !(1 & f5.__g)) {
    f5.__g |= 4;
    try {
      if ((e3 = (o4 = f5.constructor) && o4.getDerivedStateFromError) && f5.setState(o4.getDerivedStateFromError(n3)), f5.componentDidCatch && (f5.componentDidCatch(n3, i3 || {}), e3 = 1), e3 && 8 & f5.__g) return void (f5.__g |= 2);
    } catch (t12) {
      n3 = t12;
    }
  }
  throw u = 0, n3;
} }, t = 0, r = function(n3) {
  return null != n3 && n3.constructor === h;
}, x.prototype.setState = function(n3, t11) {
  var r3 = this.__s;
  r3 && r3 != this.state || (r3 = this.__s = _({}, this.state)), "function" == typeof n3 && (n3 = n3(_({}, r3), this.props)), n3 && (_(r3, n3), this.__v && (t11 && this.__k.push(t11), C(this)));
}, x.prototype.forceUpdate = function(n3) {
  this.__v && (this.__g |= 4, n3 && this.__h.push(n3), C(this));
}, x.prototype.render = $, i = [], u = 0, o = function(n3, t11) {
  return n3.__v.__b - t11.__v.__b;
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
function p2(n3, t11, u3) {
  var i3, f5 = m2(2);
  return f5.t = n3, f5.__c || (f5.__ = [u3 ? u3(t11) : D2(void 0, t11), function(n4) {
    var t12 = (f5.__N || f5.__)[0], r3 = f5.t(t12, n4);
    o2(t12, r3) || (f5.__N = [r3, f5.__[1]], f5.__c.setState({}));
  }], f5.__c = r2, r2.__f || (r2.__f = true, r2.shouldComponentUpdate = (i3 = r2.shouldComponentUpdate, function(n4, t12, r3) {
    var u4 = this.__H;
    if (!u4) return true;
    var f6 = false, c3 = this.props != n4;
    if (u4.__.some(function(n5) {
      n5.__N && (f6 = true, o2(n5.__[0], n5.__N[0]) || (c3 = true));
    }), i3) {
      var e3 = i3.call(this, n4, t12, r3);
      return f6 ? e3 || c3 : e3;
    }
    return !f6 || c3;
  }))), f5.__;
}
function y2(n3, t11) {
  var u3 = m2(3);
  !e2.__s && C2(u3.__H, t11) && (u3.__P = true, u3.__ = n3, u3.u = t11, r2.__H.__h.push(u3));
}
function d2(n3, t11) {
  var u3 = m2(4);
  !e2.__s && C2(u3.__H, t11) && (u3.__P = false, u3.__ = n3, u3.u = t11, r2.__h.push(u3));
}
function _2(n3) {
  return i2 = 5, A2(function() {
    return { current: n3 };
  }, []);
}
function A2(n3, t11) {
  var r3 = m2(7);
  return C2(r3.__H, t11) && (r3.__ = n3(), r3.__H = t11), r3.__;
}
function j2() {
  for (var n3 = m2(11), t11 = r2.__v; !n3.__; ) {
    var u3 = t11.__c || t11, o4 = u3.__m || !t11.__ && (u3.__m = ["P0", 0]);
    o4 && (n3.__ = o4[0] + "-" + o4[1]++), t11 = t11.__;
  }
  return n3.__;
}
function x2(n3) {
  for (var t11, r3 = [], u3 = function() {
    try {
      z2(t11);
    } catch (u4) {
      n3 ? e2.__e(u4, { __: (t11 = t11.__P) && t11.__v }) : (t11.__c = function() {
        throw u4;
      }, r3.push(t11));
    }
  }; t11 = c2.shift(); ) u3();
  c2 = r3;
}
function O2() {
  var n3;
  do {
    for (x2(1); n3 = f2.shift(); ) {
      var t11 = n3.__H;
      if (n3.__P && t11) try {
        t11.__h.some(z2), t11.__h.some(B2), t11.__h = [];
      } catch (r3) {
        t11.__h = [], e2.__e(r3, n3.__v);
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
  var t11 = n3.__c;
  t11 && t11.__H && (t11.__H.__h.length && k(f2.push(t11)), t11.__H.__.some(function(n4) {
    n4.u && (n4.__H = n4.u);
  })), r2 = null;
}, e2.__c = function(n3, t11) {
  t11.some(function(n4) {
    try {
      n4.__h.some(z2), n4.__h = n4.__h.filter(function(n5) {
        return !n5.__ || B2(n5);
      });
    } catch (t12) {
      n4.__h = [function() {
        throw t12;
      }];
    }
  }), l2 && l2(n3, t11);
}, e2.unmount = function(n3) {
  h2 && h2(n3);
  var t11, r3, u3 = n3.__c;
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
      t11 = n4;
    }
  }), u3.__H = void 0, t11 && e2.__e(t11, u3.__v));
};
var P2 = "function" == typeof requestAnimationFrame;
function g2(n3) {
  var t11 = function() {
    clearTimeout(r3), P2 && cancelAnimationFrame(u3), setTimeout(n3);
  }, r3 = setTimeout(t11, 35), u3 = P2 && requestAnimationFrame(t11);
}
function k(n3) {
  1 != n3 && u2 == e2.requestAnimationFrame || ((u2 = e2.requestAnimationFrame) || g2)(O2);
}
function z2(n3) {
  var t11 = n3.__c;
  "function" == typeof t11 && (n3.__c = void 0, t11());
}
function B2(n3) {
  n3.__c = n3.__();
}
function C2(n3, t11) {
  return !n3 || n3.length != t11.length || t11.some(function(t12, r3) {
    return !o2(t12, n3[r3]);
  });
}
function D2(n3, t11) {
  return "function" == typeof t11 ? t11(n3) : t11;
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

// src/api/call.ts
var camel = (name) => name.replace(/_(\w)/g, (_3, letter) => letter.toUpperCase());
var ApiError = class _ApiError extends Error {
  constructor(status, message, details = []) {
    super(message);
    this.status = status;
    this.reason = details.find((detail) => detail.reason)?.reason ?? "";
    for (const { field = "", description = "" } of details.flatMap((detail) => detail.fieldViolations ?? [])) this.fields[camel(field)] ??= description;
  }
  status;
  reason;
  /** Validation errors, by field name. */
  fields = {};
  /** An error about one field that the page finds by itself. */
  static invalid = (field, description) => new _ApiError(400, description, [{ fieldViolations: [{ field, description }] }]);
};
var lastSeen = { revision: "0" };
var renewal = { ask: async () => void 0 };
var noQuorum = new Cell(false);
var reads = /* @__PURE__ */ new Set();
noQuorum.listen(() => reads.forEach((read3) => read3.abort()));
var NO_FRESHNESS = /^\/v1\/(session|search|version|events)|\/(foreign|orphans)\b|:(consoleLog|picture|previewDrain|usage)\b/;
var withFreshness = (path) => noQuorum.get() && !NO_FRESHNESS.test(path) ? `${path}${path.includes("?") ? "&" : "?"}freshness.stale=true` : path;
var TIMEOUT_MS = 2e4;
var RETRY_DELAYS_MS = [200, 600, 1500, 3e3];
var UI_HEADER = { "x-novacron-ui": "1" };
async function get(path, signal) {
  return await (await send("GET", path, void 0, signal)).json();
}
async function poll(path, timeoutMs) {
  const response = await fetchOnce("GET", path, void 0, AbortSignal.timeout(timeoutMs));
  if (response.status === 401) await renewal.ask();
  if (!response.ok) throw await toApiError(response);
  return await response.json();
}
async function change(method, path, body = {}) {
  if (noQuorum.get()) throw new ApiError(0, "");
  const mutation = { requestId: crypto.randomUUID(), sinceRevision: lastSeen.revision };
  if (method === "DELETE") {
    const query = new URLSearchParams(Object.entries(mutation).map(([name, value]) => [`mutation.${name}`, value]));
    const joined = `${path}${path.includes("?") ? "&" : "?"}${query}`;
    return await (await send(method, joined)).json();
  }
  return await (await send(method, path, { ...body, mutation })).json();
}
async function post(path, body, signal) {
  return await (await send("POST", path, body, signal)).json();
}
async function stream(path, signal) {
  const response = await fetch(path, { headers: { ...UI_HEADER, accept: "text/event-stream" }, signal });
  if (!response.ok || !response.body) throw await toApiError(response);
  return response.body;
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
function fetchOnce(method, path, body, signal) {
  const limit = AbortSignal.timeout(TIMEOUT_MS);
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
  const code = new URLSearchParams(location.hash.slice(1)).get("code");
  if (code) {
    history.replaceState(history.state, "", location.pathname + location.search);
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
function hasRole(role, where = "anywhere") {
  const user = session.get();
  return RANKS.indexOf(user?.role ?? "") >= RANKS.indexOf(role) && (where === "anywhere" || !user?.project);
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
function a3(t11, e3, n3, u3, a4, i3) {
  e3 || (e3 = {});
  var c3, l3, p3 = e3;
  if ("ref" in p3 && "function" != typeof t11) for (l3 in p3 = {}, e3) "ref" == l3 ? c3 = e3[l3] : p3[l3] = e3[l3];
  var s3 = { type: t11, props: p3, key: n3, ref: c3, __k: null, __: null, __b: 0, __e: null, __c: null, constructor: f3, __v: --o3, __i: -1, __u: 0 };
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
async function* messages(body) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  for (; ; ) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + decoder.decode(value, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield JSON.parse(line.slice(5));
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
var vms = new Rows((vm) => vm.id ?? "");
var hostId = (host) => host.id ?? "";
var hosts = new Rows(hostId);
var operations = new Rows((operation) => operation.id ?? "");
var alerts = new Rows(alertId);
var VMS_MAX = 2e4;
var PAGE = 1e3;
var ENDED_MAX = 1e3;
var RETRY_DELAY_MS = 2e3;
var named = { of: [], byName: /* @__PURE__ */ new Map() };
function hostNamed(name = "") {
  const all = hosts.list();
  if (named.of !== all) named = { of: all, byName: new Map(all.map((host) => [host.name ?? "", host])) };
  return named.byName.get(name);
}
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
  const clusterWide = !project;
  const open = "page.filter=done!%3Dtrue";
  const recent = "page.orderBy=created_at%20desc";
  operations.retain(({ done }) => Boolean(done));
  const currency = project ? get(`/v1/projects/${project}`).then(({ budget }) => budget?.currency) : get("/v1/currency").then(({ code }) => code);
  void currency.then(setPriceCurrency, () => void 0);
  const revisions = await Promise.all([
    clusterWide ? list(hosts, "/v1/hosts", "hosts") : hosts.finish(false),
    list(alerts, "/v1/alerts", "alerts"),
    list(operations, "/v1/operations", "operations", open),
    list(operations, "/v1/operations", "operations", "page.filter=status%3Dstuck"),
    list(operations, "/v1/operations", "operations", recent, 200),
    list(vms, "/v1/projects/-/vms", "vms", "", VMS_MAX)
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
  if (event.changes?.some(({ kind }) => kind === "host price" || kind === "power price")) void list(vms, "/v1/projects/-/vms", "vms", "", VMS_MAX).catch(() => void 0);
}
function store(change2) {
  const id = change2.object ?? "";
  if (change2.vm) vms.put([change2.vm]);
  else if (change2.host) storeHost(change2.host);
  else if (change2.alert) alerts.put([change2.alert]);
  else if (change2.operation) storeOperation(change2.operation);
  else if (change2.deleted && change2.kind === "vm") vms.remove(id);
  else if (change2.deleted && change2.kind === "host") hosts.remove(id);
  else if (change2.deleted && change2.kind === "alert") alerts.remove(id);
}
function storeHost(host) {
  const before = hosts.get(host.id ?? "")?.status;
  hosts.put([host]);
  if (before === void 0 || before === host.status) return;
  const filter = encodeURIComponent(`host=${host.name}`);
  void list(vms, "/v1/projects/-/vms", "vms", `page.filter=${filter}`, VMS_MAX).catch(() => void 0);
}
var outdated = false;
var ALLOCATION_POLL_MS = 5e3;
var POLL_MS_PER_HOST = 50;
function useHostsWithAllocation() {
  const all = useRows(hosts);
  const interval = Math.max(ALLOCATION_POLL_MS, all.length * POLL_MS_PER_HOST);
  y2(() => {
    void refreshAllocations();
    const clock2 = setInterval(refreshAllocations, interval);
    return () => clearInterval(clock2);
  }, [interval]);
  return all;
}
async function refreshAllocations() {
  if (!outdated || document.hidden || session.get()?.project) return;
  outdated = false;
  const now2 = new Rows(hostId);
  await list(now2, "/v1/hosts", "hosts").catch(() => outdated = true);
  hosts.put(now2.list().filter((host) => host.etag === hosts.get(hostId(host))?.etag));
}
function storeOperation(operation) {
  operations.put([operation]);
  if (operations.size < 2 * ENDED_MAX) return;
  const ended = operations.list().filter((row) => row.done).sort((a4, b) => (a4.endedAt ?? "") < (b.endedAt ?? "") ? 1 : -1);
  const kept = new Set(ended.slice(0, ENDED_MAX));
  operations.retain((row) => !row.done || row.status === "stuck" || kept.has(row));
}

// src/text/count.ts
var n2 = new Intl.NumberFormat().format;
var vms2 = (count2) => count2 === 1 ? "1 VM" : `${n2(count2)} VMs`;
var listed = (names, last = "and") => [names.slice(0, -1).join(", "), names.at(-1) ?? ""].filter(Boolean).join(` ${last} `);

// src/text/common.ts
var pages = {
  overview: "Overview",
  vms: "VMs",
  hosts: "Hosts",
  operations: "Operations",
  alerts: "Alerts",
  events: "Events",
  cost: "Cost",
  budgets: "Budgets",
  prices: "Prices",
  backups: "Backups",
  stores: "Stores",
  images: "Images",
  volumes: "Volumes",
  pools: "Pools",
  providers: "Providers",
  policies: "Policies",
  projects: "Projects",
  access: "Access",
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
  backup: "Back up",
  restore_backup: "Restore backup",
  store_job: "Job in store"
};
var shortcuts = [
  ["Ctrl K", "Go to any page, VM or host"],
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
    find: "Go to…",
    skip: "Skip to the page",
    signOut: "Sign out",
    scope: (project) => `Your credential is for the project ${project} only.`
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
    noResponse: "No node has answered. Try again when the cluster is back.",
    other: (node) => `Continue at ${node}`,
    by: (node) => `${node} answers`,
    running: (count2) => count2 ? `${n2(count2)} in progress` : "Nothing in progress",
    nothing: "No operations yet.",
    all: "All operations"
  },
  palette: {
    title: "Go to",
    label: "Page, VM or host",
    page: "page",
    host: "host",
    vm: (project = "") => `VM in ${project}`,
    none: (typed) => `Nothing is called “${typed}”.`
  },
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
    kept: "I have stored it",
    download: (file) => `Download ${file}`,
    confirm: (name) => `Type “${name}” to confirm`,
    noQuorum: "Nothing can be changed without a majority of the nodes.",
    unreachable: "No node answers. Nothing was lost: try again when the cluster is back.",
    noNumber: "must be a number",
    noTime: "must be a time such as 500ms, 20s or 5m",
    noKey: "a line is not a public key; keys begin with ssh-ed25519, ssh-rsa or the like",
    noMs: "must be pairs such as frankfurt=30",
    noEnd: "must be a time such as 8h or 7d",
    noSize: "must be a size such as 2048, 512M or 2G"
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
  use: {
    title: "Usage",
    period: "Period",
    hour: "1 h",
    day: "1 day",
    month: "30 days",
    ago: (period) => `${period} ago`,
    now: "now",
    most: (value) => `max ${value}`,
    of: (whole) => `of ${whole}`,
    cpus: "CPUs",
    memory: "Memory",
    disk: "Disk",
    network: "Network",
    nothing: "Nothing was measured in this period yet.",
    silent: (nodes) => `Without the values of ${nodes.join(", ")}, which did not answer.`
  },
  candidates: {
    free: "In use",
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
var verbs = { start: "Start", resume: "Resume", stop: "Stop", reboot: "Reboot", pause: "Pause", migrate: "Migrate", delete: "Delete" };
var effects = {
  start: "The guest boots.",
  resume: "The guest continues where it was paused.",
  stop: "The guest is asked to shut down. If it does not, it is powered off after a minute.",
  reboot: "The guest is shut down and started again. Changes that wait for the next start take effect.",
  pause: "The guest stops at once and keeps its memory. It does not respond until it is resumed.",
  migrate: "The guest keeps running while it is copied, with a short pause at the end.",
  delete: "The guest ends, and all its disks are deleted. This cannot be undone."
};
var hostVerbs = { cordon: "Cordon", drain: "Drain", uncordon: "Open", restore: "Restore", confirmDead: "Confirmation" };
var actions = {
  vmActions: {
    verbs,
    effects,
    title: (verb, name) => `${verb} ${name}?`,
    asked: (verb, name) => `${verb} ${name}: accepted`,
    many: vms2,
    names: (names, more) => names.join(", ") + (more > 0 ? ` and ${n2(more)} more` : ""),
    left: (count2) => `${n2(count2)} of the selected VMs are skipped: their state does not allow it.`,
    force: "Power off at once",
    forceHint: "The guest is not asked. Data that it has not written to disk is lost.",
    retained: "The guest ends. Its disks are kept for up to a day, unless their space is needed. Until then you can bring it back under Deleted VMs.",
    notRetained: (count2) => `The disks of ${n2(count2)} of them cannot be kept, and are deleted at once.`,
    now: "Delete the disks at once",
    nowHint: "This cannot be undone. Backups stay.",
    protected: "It is protected from deletion. To delete it, first turn that off under Change.",
    target: "To host",
    best: "The best that fits",
    load: (host, load2) => `${host} (${load2} in use)`,
    noTarget: "No other host can take it now. Placement says why.",
    moveDisks: "The VM is off: its disks move to the other host."
  },
  hostVerbs,
  hosts: {
    filter: "Filter hosts",
    count: (shown2, all) => shown2 === all ? `${n2(all)} in total` : `${n2(shown2)} of ${n2(all)}`,
    none: "No hosts yet. A host is a [[host]] section in a node's configuration.",
    missing: "There is no such host.",
    vms: vms2,
    of: (used, all) => `${used} of ${all}`,
    node: "Node",
    driver: "Driver",
    cpu: "CPU",
    pools: "Pools",
    can: "Supports",
    free: "Free disk space",
    allocated: "Allocated",
    empty: "No VMs here.",
    fencing: "Fencing",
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
      unattended: "No node drives it. Its VMs keep running."
    },
    asked: (verb, name) => `${verb} ${name}: accepted`,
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
    foreignHint: "They run on this machine, and the cluster never touches them. The command shows what one would be like if the cluster took it over."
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
    silenceEffect: "Nobody is notified until it ends. The alerts stay visible here.",
    reason: "Reason",
    reasonHint: "For colleagues who wonder why it is quiet.",
    hours: "Hours",
    rule: "Rule",
    ruleHint: "Empty for all rules.",
    of: "About",
    ofHint: "The name of a VM, host or node; empty for all.",
    everything: "everything",
    author: "By",
    until: "Ends",
    endSilence: "End",
    silenceEnded: (name) => `Silence ${name} has ended`,
    silences: "Silences",
    rules: "Rules",
    newRule: "New rule",
    changeRule: (name) => `Change the rule ${name}`,
    condition: "Fires when",
    lasts: "For",
    signal: "Signal",
    test: "Test",
    testNames: [["above", "is above"], ["below", "is below"], ["rises", "rises by"], ["absent", "does not exist"]],
    tests: {
      above: (value) => `above ${value}`,
      below: (value) => `below ${value}`,
      rises: (value, within) => `rises by ${value} within ${within}`,
      absent: () => "is absent"
    },
    value: "Value",
    within: "Within, seconds",
    withinHint: "Only for “rises by”.",
    forSeconds: "Lasts, seconds",
    labelsHint: "Only VMs or hosts with all these labels: KEY=VALUE, one a line.",
    deleteRule: (name) => `Delete the rule ${name}?`,
    deleteRuleEffect: "Its alerts are resolved, and it raises none any more."
  }
};

// src/text/overview.ts
var abbreviate = (names) => names.length > 3 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", ");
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
    sum: (leader, tolerance, ready, all) => [
      all ? `${ready} of ${all} hosts ready` : "no hosts yet",
      leader ? `${leader} leads` : "no leader",
      tolerance === void 0 ? "" : tolerance ? `survives the loss of ${tolerance === 1 ? "1 node" : `${tolerance} nodes`}` : "no further node may fail"
    ].filter(Boolean).join(" · "),
    handled: (count2) => count2 === 1 ? "1 more alert is acknowledged or silenced" : `${n2(count2)} more alerts are acknowledged or silenced`,
    vms: vms2,
    hosts: (count2) => count2 === 1 ? "1 host" : `${n2(count2)} hosts`,
    hostTitle: (name, count2, load2) => `${name}: ${vms2(count2)}, ${load2} allocated`,
    nodes: (count2) => count2 === 1 ? "1 node" : `${n2(count2)} nodes`,
    capacity: "Allocated",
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
    nodeAdvice: (hosts2, guests, last) => [
      hosts2 ? `${hosts2 === 1 ? "Its host is" : `Its ${hosts2} hosts are`} lost; the state of ${vms2(guests)} is unknown.` : "Its hosts still hold their leases.",
      "Check the machine and its network.",
      last ? "If one more node fails, nothing can be changed." : ""
    ].join(" "),
    leaderless: "The cluster has no leader",
    leaderlessAdvice: "VMs keep running. The other nodes elect the next leader within seconds; until then, changes wait.",
    quorum: "No further node may fail",
    quorumAdvice: "If one more node is lost, nothing can be changed. Bring the missing nodes back, or add one.",
    host: (name) => `Host ${name} is lost`,
    hostAdvice: (guests) => `The state of ${vms2(guests)} is unknown. If the machine is off, confirm it: VMs that may fail over then start elsewhere.`,
    hostEnded: (guests) => `Its guests have ended. ${vms2(guests)} wait for the host or for capacity elsewhere.`,
    pending: (count2, name) => count2 === 1 ? `${name} has no host` : `${n2(count2)} VMs have no host`,
    failed: (count2, name) => count2 === 1 ? `${name} has failed` : `${n2(count2)} VMs have failed`,
    unsafe: (count2, name) => count2 === 1 ? `${name} has no recent backup` : `${n2(count2)} VMs have no recent backup`,
    unsafeAdvice: (names, count2) => `A disk failure would lose data of ${names.join(", ")}${count2 > names.length ? ` and ${n2(count2 - names.length)} more` : ""}.`,
    stuck: (kind, name) => `${kind} ${name} is stuck`,
    provider: (name, state) => `Provider ${name} is ${state}`,
    alert: (summary, names) => `${summary.charAt(0).toUpperCase()}${summary.slice(1)}: ${abbreviate(names)}`,
    alertAdvice: (rule) => `Alert ${rule}`
  }
};

// src/text/vms.ts
var failovers = [
  ["stay", "Wait for its host"],
  ["rebuild", "Start elsewhere with new disks from the image"],
  ["restart", "Start elsewhere with its disks, which must be in a pool"]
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
    disks: "Disks and snapshots",
    placement: "Placement",
    history: "History",
    on: "on",
    yes: "yes",
    failover: "Failover",
    runPolicy: "Restart",
    protected: "Deletion protection",
    missing: (project) => `There is no such VM in the project ${project}.`,
    startNeeded: "A change waits for the next start. It applies when the VM starts.",
    restartNeeded: "A change waits for the next start. Reboot the VM to apply it.",
    change: "Change",
    changeTitle: (name) => `Change ${name}`,
    nextStart: "Takes effect at the next start.",
    grows: "It can only grow.",
    changeRules: "Change size or placement rules",
    what: "Configuration",
    addresses: "Addresses",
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
    more: "Disks, network, firmware and labels",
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
      rootDiskHint: "as the image",
      sshKeys: "SSH keys",
      sshKeysHint: "Public keys, one a line. They log in as the image's user.",
      network: "Networks",
      networkHint: "nat, or bridge:NAME for a bridge on the hosts. Several with spaces.",
      disks: "More disks",
      disksHint: "The size of each, with spaces between them.",
      pool: "Storage pool",
      noPool: "Disks on its host",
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
    tpm: "TPM 2.0"
  },
  events: { none: "No events match.", more: (count2) => ` and ${n2(count2)} more`, name: "Name of a VM, host…", by: "Requested by", kind: "Kind" }
};

// src/text.ts
var text = { ...common, ...actions, ...overview, ...vmTexts };

// src/pages/create/pairs.ts
var words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);
var toLines = (pairs = {}) => Object.entries(pairs).map(([key2, value]) => `${key2}=${value}`).join("\n");
function fromLines(typed = "") {
  const lines = typed.split(/[\n,]/).filter((line) => line.trim());
  return Object.fromEntries(
    lines.map((line) => {
      const [key2 = "", ...value] = line.split("=");
      return [key2.trim(), value.join("=").trim()];
    })
  );
}
var MILLISECONDS = [/^([^\s,=]+=\d{1,9}([\s,]+|$))+$/, text.form.noMs];
var fromMilliseconds = (typed = "") => Object.fromEntries(Object.entries(fromLines(words(typed).join())).map(([name, ms]) => [name, Number(ms) || 0]));

// src/shell/notice.ts
var SHOWN_MS = 12e3;
var notice = new Cell(void 0);
var timer;
function showNotice(what, operation) {
  notice.set({ what: what || text.footer.noResponse, operation });
  clearTimeout(timer);
  timer = setTimeout(() => notice.set(void 0), SHOWN_MS);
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

// src/ui/validate.ts
var KEY = /(^|\s)(ssh-|ecdsa-|sk-)[\w.@-]+ [\w+/]{16,}={0,3}(\s|$)/;
function validationError({ kind, format }, value = "") {
  if (!value.trim()) return void 0;
  if (format && !format[0].test(value.trim())) return format[1];
  if ((kind === "number" || kind === "price") && !Number.isFinite(Number(value))) return text.form.noNumber;
  if (kind === "size" && Number.isNaN(toMib(value))) return text.form.noSize;
  if (kind === "duration" && Number.isNaN(toMs(value))) return text.form.noTime;
  if (kind === "keys" && value.split("\n").some((line) => line.trim() && !KEY.test(line.trim()))) return text.form.noKey;
  return void 0;
}
var allValid = (fields, values) => fields.every((field) => !validationError(field, values[field.name]));

// src/ui/command.tsx
var shellQuote = (value = "") => !value ? "NAME" : /^[\w@%+=:,./-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`;
function novacron(verb, names = [], options = {}) {
  const parts = ["novacron", verb, ...names.map(shellQuote)];
  for (const [option, value] of Object.entries(options)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one === void 0 || one === "" || one === false) continue;
      parts.push(one === true ? `--${option}` : `--${option} ${one === null ? "''" : shellQuote(String(one))}`);
    }
  }
  return parts.join(" ");
}
var inProject = (project) => project === "default" ? void 0 : project;
var allProjects = (list3) => session.get()?.project ? list3 : `${list3} -A`;
function Command({ line, plain: plain2 }) {
  const [copied, setCopied] = s2(false);
  const copy = async () => {
    await navigator.clipboard.writeText(line);
    setCopied(true);
    setTimeout(() => setCopied(false), 2e3);
  };
  return a3("div", { class: `command ${plain2 ? "plain" : ""}`, children: [
    a3("code", { tabIndex: 0, "aria-label": plain2 ? void 0 : text.command.label, children: line }),
    a3("button", { type: "button", class: "quiet small", onClick: copy, children: copied ? text.command.copied : text.command.copy })
  ] });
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
var openDialog = (dialog) => shown.set(dialog);
var closeDialog = () => shown.set(null);
var Dialogs = () => a3($, { children: useCell(shown) });
function Dialog({ title, large, onClose, children }) {
  const dialog = _2(null);
  const heading = j2();
  const unmounted = _2(false);
  d2(() => {
    const opener = document.activeElement;
    const table = opener?.closest("table");
    const position = opener && positionOf(opener);
    const own = dialog.current;
    own?.showModal();
    return () => {
      unmounted.current = true;
      own?.close();
      const now2 = table && position ? controlAt(table, position) : opener;
      if (now2?.isConnected) now2.focus();
    };
  }, []);
  const cancel2 = (event) => {
    if (event.target !== event.currentTarget) return;
    event.preventDefault();
    onClose?.();
  };
  const closed = () => !unmounted.current && (onClose ? onClose() : dialog.current?.showModal());
  return a3("dialog", { ref: dialog, class: large ? "large" : "", "aria-labelledby": heading, onCancel: cancel2, onClose: closed, children: [
    a3("h2", { id: heading, children: title }),
    children
  ] });
}

// src/ui/draft.ts
var stored = (key2) => JSON.parse(sessionStorage.getItem(key2) ?? "{}");
var filled = (fields, typed) => ({ ...Object.fromEntries(fields.map(({ name, value = "" }) => [name, value])), ...typed });
function useDraft(form) {
  const [key2] = s2(() => `draft:${location.pathname}${location.search} ${form}`);
  const [typed, setTyped] = s2(() => stored(key2));
  const set = ({ name, kind, value: first = "" }, value) => {
    const put = ({ [name]: _3, ...others }) => value === first ? others : { ...others, [name]: value };
    setTyped(put);
    if (kind !== "secret" && kind !== "file") sessionStorage.setItem(key2, JSON.stringify(put(stored(key2))));
  };
  return { typed, set, discard: () => sessionStorage.removeItem(key2) };
}

// src/ui/message.ts
var f4 = text.create.fields;
var FIELDS = [
  [/ \(see --rent\)/g, ""],
  [/\bsee --until\b/g, `see “${f4.until}”`],
  [/\bspec\.rent\b/g, `“${f4.price}”`],
  [/\bspec\.(vcpus)\b/g, `“${f4.vcpus}”`],
  [/\bspec\.memory_?[mM]ib\b/g, `“${f4.memory}”`],
  [/`([^`]+)`/g, "“$1”"]
];
var isName = (word) => hostNamed(word) !== void 0 || vms.list().some(({ name }) => name === word);
function capitalise(text2) {
  const word = /^[a-z]+(?=[\s,:;]|$)/.exec(text2)?.[0];
  return word && !isName(word) ? word.charAt(0).toUpperCase() + text2.slice(1) : text2;
}
var formatMessage = (message = "") => capitalise(FIELDS.reduce((words2, [what, word]) => words2.replace(what, word), message));
function formatFieldError(message, kind) {
  const format = kind === "size" ? mib : count;
  return formatMessage(message.replace(/^is [^;]*; (it must be) (\d+) to (\d+)/, (_3, must, least, most) => `${must} ${format(least)} to ${format(most)}`));
}

// src/ui/field.tsx
var SECRET = { type: "password" };
var PLAIN = { type: "text" };
var LONG = 28;
function Field({ name, label, hint, kind = "text", options = [], value, placeholder, required, current, error, autofocus, onChange }) {
  const id = j2();
  const about = [hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(" ") || void 0;
  const shared = { id, name, required, autofocus, "aria-describedby": about, "aria-invalid": error ? true : void 0 };
  const onInput = (event) => onChange(event.currentTarget.value);
  const notes = a3($, { children: [
    hint && a3("p", { class: "hint", id: `${id}-hint`, children: hint }),
    error && a3("p", { class: "wrong", id: `${id}-error`, children: formatFieldError(error, kind) })
  ] });
  if (kind === "check")
    return a3("div", { class: "field check", children: [
      a3("input", { ...shared, type: "checkbox", checked: current === "true", onChange: (event) => onChange(event.currentTarget.checked ? "true" : "") }),
      a3("label", { for: id, children: label }),
      notes
    ] });
  return a3("div", { class: `field of-${kind} ${options.some(([, word]) => word.length > LONG) ? "long" : ""}`, children: [
    a3("label", { for: id, children: [
      label,
      !required && !placeholder && !value && kind !== "select" && a3("span", { class: "optional", children: text.form.optional })
    ] }),
    kind === "select" ? a3("select", { ...shared, value: current, onChange: onInput, children: (options.some(([value2]) => value2 === current) ? options : [[current, current], ...options]).map(([value2, word]) => a3("option", { value: value2, children: word }, value2)) }) : kind === "area" || kind === "keys" || kind === "file" ? a3($, { children: [
      a3("textarea", { ...shared, rows: 3, spellcheck: false, placeholder, value: current, onInput }),
      kind === "file" && a3("input", { type: "file", "aria-label": text.form.file(label), onChange: (event) => void event.currentTarget.files?.[0]?.text().then(onChange) })
    ] }) : a3(
      "input",
      {
        ...shared,
        ...kind === "secret" ? SECRET : PLAIN,
        inputMode: { number: "numeric", price: "decimal" }[kind],
        autoComplete: "off",
        spellcheck: false,
        placeholder,
        value: current,
        onInput
      }
    ),
    notes
  ] });
}

// src/ui/groups.tsx
var isUsed = ({ name, value = "" }, values) => (values[name] ?? "") !== value;
var Groups = ({ groups, values, input }) => a3($, { children: groups.map(
  ({ id, title, fields }) => title ? a3("details", { open: fields.some((field) => isUsed(field, values)) || void 0, children: [
    a3("summary", { children: title }),
    a3("div", { class: "fields", children: fields.map(input) })
  ] }, id) : a3("div", { class: "fields", children: fields.map(input) }, id)
) });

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
function placeholderText(error, missing) {
  if (error === void 0) return text.footer.connecting;
  return error instanceof ApiError && error.status === 404 ? missing : errorMessage(error);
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
function useFetch(path, { kinds: kinds2 = [], minIntervalMs = MIN_INTERVAL_MS2, pollMs = 0, showsError = false, read: read3 = get } = {}) {
  const [state, setState] = s2({});
  const [generation, setGeneration] = s2(0);
  const refetch = () => setGeneration((before) => before + 1);
  y2(() => {
    if (!path) return;
    const end = new AbortController();
    let timer2;
    read3(path, end.signal).then(
      (value) => setState({ path, value, at: Date.now() }),
      (error2) => {
        if (end.signal.aborted) return;
        setState((before) => before.path === path && !isFinal(error2) ? { ...before, error: error2 } : { path, error: error2 });
        if (!isFinal(error2)) timer2 = setTimeout(refetch, RETRY_DELAY_MS2);
      }
    );
    return () => {
      end.abort();
      clearTimeout(timer2);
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
    let timer2;
    let last = 0;
    const scheduleRefetch = () => {
      timer2 ??= setTimeout(() => {
        timer2 = void 0;
        last = Date.now();
        refetch();
      }, Math.max(DEBOUNCE_MS, last + minIntervalMs - Date.now()));
    };
    const unsubscribers = kinds2.map((kind) => changesOf(kind).listen(scheduleRefetch));
    const clock2 = pollMs ? setInterval(() => document.hidden || refetch(), pollMs) : void 0;
    return () => {
      unsubscribers.forEach((end) => end());
      clearTimeout(timer2);
      clearInterval(clock2);
    };
  }, [path, pollMs]);
  return state.path === path ? { ...state, refetch } : { refetch };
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
  return first && [`${t3.unread} ${errorMessage(first.error)}`, first.at ?? 0];
}
function Outdated() {
  const blocker = useBlocker();
  useSources(failures, now);
  const reason = outdatedReason(blocker);
  if (!reason) return null;
  return a3("p", { class: "message outdated", children: [
    a3("span", { role: "status", children: reason[0] }),
    " ",
    a3("small", { children: age(reason[1]) })
  ] });
}
function ActionGroup({ class: style = "actions", label, children }) {
  const blocker = useBlocker();
  return a3("fieldset", { class: style, "aria-label": label, disabled: blocker !== void 0, title: blocker, children });
}

// src/ui/action-dialog.tsx
function ActionDialog({ title, verb, dismiss = text.form.cancel, danger, confirm, large, fields: first = [], groups = [], command, run, children }) {
  const fields = [...first, ...groups.flatMap((group) => group.fields)];
  const { typed, set, discard } = useDraft(title);
  const values = filled(fields, typed);
  const [confirmation, setConfirmation] = s2("");
  const [busy, setBusy] = s2(false);
  const [error, setError] = s2();
  const blocker = useBlocker();
  const open = _2(true);
  y2(() => () => void (open.current = false), []);
  const cancel2 = () => {
    discard();
    closeDialog();
  };
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields, values)) return;
    setBusy(true);
    try {
      const next = await run?.(values, typed);
      discard();
      if (!open.current) return;
      r(next) ? openDialog(next) : closeDialog();
    } catch (reason) {
      setError(reason);
      setBusy(false);
    }
  };
  const onlyChecks = fields.every(({ kind }) => kind === "check");
  const direct = !danger && !confirm && onlyChecks;
  const paths = fields.map(({ name, path }) => path ?? name);
  const input = (field) => a3(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => set(field, value)
    },
    field.name
  );
  return a3(Dialog, { title, large: large || groups.length > 0, onClose: cancel2, children: a3("form", { onSubmit: submit, children: [
    children,
    a3(Groups, { groups: [{ id: "", title: "", fields: first }, ...groups], values, input }),
    confirm && a3(Field, { name: "confirm", label: text.form.confirm(confirm), required: true, autofocus: onlyChecks, current: confirmation, onChange: setConfirmation }),
    error !== void 0 && a3("p", { class: "wrong", role: "alert", children: errorMessage(error, paths) || text.create.fixFields }),
    run && blocker && a3("p", { class: "wrong", children: blocker }),
    a3("div", { class: "buttons", children: [
      a3("button", { type: "button", onClick: cancel2, children: run ? dismiss : text.form.close }),
      run && a3("button", { class: danger ? "danger" : "main", autofocus: direct, disabled: busy || blocker !== void 0 || confirm !== void 0 && confirmation !== confirm, children: busy ? text.form.busy : verb })
    ] }),
    command && a3(Command, { line: command(values) })
  ] }) });
}

// src/ui/facts.tsx
function Facts({ of }) {
  return a3("dl", { class: "facts", children: of.filter(([, value]) => value !== void 0 && value !== null && value !== "" && value !== false).map(([name, value]) => a3("div", { children: [
    a3("dt", { children: name }),
    a3("dd", { children: value })
  ] }, name)) });
}
function Labels({ labels = {} }) {
  const pairs = Object.entries(labels);
  if (!pairs.length) return null;
  return a3("span", { class: "labels", children: pairs.map(([key2, value]) => a3("span", { children: value ? `${key2}=${value}` : key2 }, key2)) });
}

// src/ui/heading.tsx
var problemCount = new Cell(0);
function Heading({ title, within, actions: actions2, showsAge, children }) {
  const count2 = useCell(problemCount);
  const name = useCell(cluster)?.name;
  y2(() => {
    document.title = `${count2 ? `(${count2}) ` : ""}${title} · ${name ?? "NovaCron"}`;
  }, [title, count2, name]);
  return a3($, { children: [
    a3("header", { class: "heading", children: [
      a3("div", { children: [
        within && a3("a", { class: "within", href: within[1], children: within[0] }),
        a3("h1", { tabIndex: -1, children: title }),
        children && a3("div", { class: "about", children })
      ] }),
      actions2 && a3(ActionGroup, { children: actions2 })
    ] }),
    !showsAge && a3(Outdated, {})
  ] });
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
var Bar = ({ share: share2, neutral }) => a3("span", { class: `bar ${neutral ? "" : share2 > 0.95 ? "full" : share2 > 0.8 ? "high" : ""}`, "aria-hidden": "true", children: a3("span", { style: { width: `${Math.round(100 * Math.min(1, share2))}%` } }) });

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
  queued: ["still", "ring"],
  unwinding: ["warn", "half"],
  done: ["good", "check"],
  rolled_back: ["warn", "cross"],
  stuck: ["bad", "triangle"],
  ready: ["good", "disc"],
  lost: ["bad", "triangle"],
  unattended: ["bad", "triangle"],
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
  underway: ["busy", "half"],
  away: ["warn", "half"],
  silent: ["bad", "triangle"],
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
  taking: ["busy", "half"]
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
  lock: a3("path", { d: "M2.5 5.5h7v5h-7zM4 5.5V4a2 2 0 0 1 4 0v1.5" })
};
var appearance = (state) => API_STATES[state] ?? OTHER_STATES[state] ?? ["still", "ring"];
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

// src/ui/row-guard.ts
var REACTION_MS = 250;
function useRowGuard(ids, view) {
  const slots = _2([]);
  const before = _2(view);
  const pressed = _2(void 0);
  d2(() => {
    const moved = before.current === view ? performance.now() : -Infinity;
    slots.current = ids.map((id, index) => {
      const slot = slots.current[index];
      return slot?.id === id ? slot : { id, since: slot ? moved : -Infinity };
    });
    before.current = view;
  });
  return {
    onPointerDownCapture: ({ target }) => void (pressed.current = rowId(target)),
    onClickCapture: (event) => {
      const id = rowId(event.target);
      const slot = slots.current.find((slot2) => slot2.id === id);
      const byKey = event.detail === 0;
      if (byKey || !slot || pressed.current === id && performance.now() - slot.since > REACTION_MS) return;
      event.preventDefault();
      event.stopPropagation();
    }
  };
}

// src/ui/window.ts
var ROW_PX = 34;
var STEP = 6;
function useWindow(table, rows) {
  const [first, setFirst] = s2(0);
  const [height, setHeight] = s2(900);
  const [rowPx, setRowPx] = s2(ROW_PX);
  d2(() => {
    const scroller2 = table.current?.closest("main");
    if (!scroller2 || !table.current) return;
    const measure = () => {
      const above = scroller2.getBoundingClientRect().top - (table.current?.getBoundingClientRect().top ?? 0);
      const own = table.current?.querySelector("tr[data-row]")?.offsetHeight || ROW_PX;
      setRowPx(own);
      setFirst(Math.max(0, Math.floor(above / own / STEP) * STEP - STEP));
      setHeight(scroller2.clientHeight);
    };
    measure();
    scroller2.addEventListener("scroll", measure, { passive: true });
    const size = new ResizeObserver(measure);
    size.observe(scroller2);
    return () => {
      scroller2.removeEventListener("scroll", measure);
      size.disconnect();
    };
  }, [rows > 0]);
  const start2 = Math.min(first, Math.max(0, rows - STEP));
  const most = Math.ceil(height / rowPx) + 3 * STEP;
  return [start2, Math.min(rows, start2 + most), most, rowPx];
}

// src/ui/table.tsx
var natural = (key2) => typeof key2 === "string" ? key2.replace(/\d+/g, (digits) => digits.padStart(9, "0")) : key2;
var compare = (a4, b) => a4 < b ? -1 : a4 > b ? 1 : 0;
var cellStyle = ({ number, wide }) => `${number ? "number" : ""} ${wide ? "wide" : ""}`;
function sorted(rows, columns, order) {
  const down = order.startsWith("-");
  const sortKey = columns.find(({ id }) => id === order.replace("-", ""))?.sortKey;
  if (!sortKey) return rows;
  const keys = rows.map((row) => ({ row, key: natural(sortKey(row)) }));
  keys.sort((a4, b) => down ? compare(b.key, a4.key) : compare(a4.key, b.key));
  return keys.map(({ row }) => row);
}
function Table({ name, columns, rows, id, selection, order = "", empty, tall, secondary, rowLabel = (row) => String(columns[0]?.sortKey?.(row) ?? "") }) {
  const [own, setOwn] = s2("");
  const urlOrder = useQuery("order");
  const requested = secondary ? own : urlOrder;
  const sort = (order2) => secondary ? setOwn(order2) : setQuery({ order: order2 });
  const current = columns.some((column) => column.id === requested.replace("-", "")) ? requested : order;
  const ordered = A2(() => sorted(rows, columns, current), [rows, current]);
  const table = _2(null);
  const [first, end, poolSize, rowPx] = useWindow(table, ordered.length);
  const shown2 = ordered.slice(first, end);
  const guard = useRowGuard(shown2.map(id), `${first} ${current} ${location.search}`);
  const onFocusIn = useFocusedRow(table);
  const last = _2(void 0);
  const toggle2 = (index, event) => {
    if (!selection) return;
    const key2 = id(ordered[index]);
    const chosen = new Set(selection.chosen);
    const on = !chosen.has(key2);
    const anchor = event.shiftKey ? ordered.findIndex((row) => id(row) === last.current) : -1;
    const from = anchor < 0 ? index : anchor;
    for (const row of ordered.slice(Math.min(from, index), Math.max(from, index) + 1)) on ? chosen.add(id(row)) : chosen.delete(id(row));
    last.current = key2;
    selection.choose(chosen);
  };
  if (!rows.length && empty) return a3("div", { class: "nothing", children: empty });
  const all = rows.length > 0 && rows.every((row) => selection?.chosen.has(id(row)));
  const part = ({ id: id2, share: share2 = 1, wide }, narrow) => narrow && wide ? 0 : narrow && id2 === "actions" ? 1.4 * share2 : share2;
  const width = (column, narrow = false) => `${100 * part(column, narrow) / columns.reduce((sum, other) => sum + part(other, narrow), 0)}%`;
  const totals = columns.some(({ total }) => total);
  const space = (count2) => count2 > 0 && a3("tr", { "aria-hidden": "true", style: { height: `${count2 * rowPx}px` } });
  return a3("table", { ref: table, class: `rows ${tall ? "tall" : ""}`, tabIndex: -1, "aria-label": name, "aria-rowcount": rows.length + (totals ? 2 : 1), onKeyDown: moveFocus, onFocusIn, children: [
    a3("colgroup", { children: [
      selection && a3("col", { class: "pick" }),
      columns.map((column) => a3("col", { class: column.wide ? "wide" : "", style: { "--width": width(column), "--narrow": width(column, true) } }, column.id))
    ] }),
    a3("thead", { children: a3("tr", { children: [
      selection && a3("th", { class: "pick", children: a3(
        "input",
        {
          type: "checkbox",
          "aria-label": text.table.all,
          checked: all,
          onChange: () => selection.choose(all ? /* @__PURE__ */ new Set() : new Set(rows.map(id)))
        }
      ) }),
      columns.map((column) => a3(Heading2, { column, order: current, sort }, column.id))
    ] }) }),
    a3("tbody", { ...guard, children: [
      space(first),
      shown2.map((row, index) => {
        const key2 = id(row);
        const chosen = selection?.chosen.has(key2);
        return (
          // The key reuses the elements of rows that scroll out of view, which halves the rendering work.
          a3("tr", { "data-row": key2, class: chosen ? "chosen" : "", "aria-rowindex": first + index + 2, children: [
            selection && a3("td", { class: "pick", children: a3("input", { type: "checkbox", "aria-label": text.table.pick(rowLabel(row)), checked: chosen, onClick: (event) => toggle2(first + index, event) }) }),
            columns.map((column) => a3("td", { class: `${cellStyle(column)} ${column.id === "actions" ? "deeds" : ""}`, children: column.id === "actions" ? a3(ActionGroup, { class: "of-row", label: rowLabel(row), children: column.cell(row) }) : column.cell(row) }, column.id))
          ] }, (first + index) % poolSize)
        );
      }),
      space(ordered.length - end)
    ] }),
    totals && a3("tfoot", { children: a3("tr", { "aria-rowindex": rows.length + 2, children: columns.map((column) => a3("td", { class: cellStyle(column), children: column.total }, column.id)) }) })
  ] });
}
function useFocusedRow(table) {
  const focused = _2(void 0);
  d2(() => {
    const [own, position, active] = [table.current, focused.current, document.activeElement];
    if (!own || !position || !own.contains(active)) return;
    const right = controlAt(own, position) ?? own;
    if (right !== active) right.focus({ preventScroll: true });
  });
  return ({ target }) => {
    if (target !== table.current) focused.current = positionOf(target);
  };
}
function Heading2({ column, order, sort }) {
  const on = order.replace("-", "") === column.id;
  const down = order.startsWith("-");
  const style = cellStyle(column);
  if (column.id === "actions") {
    return a3("th", { class: `deeds ${column.wide ? "wide" : ""}`, children: a3("span", { class: "unseen", children: column.name }) });
  }
  if (!column.sortKey) return a3("th", { class: style, children: column.name });
  return a3("th", { class: style, "aria-sort": on ? down ? "descending" : "ascending" : void 0, children: a3("button", { type: "button", onClick: () => sort(on && !down ? `-${column.id}` : column.id), children: [
    column.name,
    on && a3("span", { class: "order", "aria-hidden": "true", children: down ? "↓" : "↑" })
  ] }) });
}
function moveFocus(event) {
  const step = { ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" }[event.key];
  const cell = event.target.closest("td");
  const row = cell?.parentElement?.[step ?? "nextElementSibling"];
  if (!step || !cell || !row) return;
  event.preventDefault();
  const index = [...cell.parentElement?.children ?? []].indexOf(cell);
  row.children[index]?.querySelector("a, input, button")?.focus();
}

// src/ui/filter.tsx
function Filter({ label }) {
  const filter = useQuery("q");
  return a3(
    "input",
    {
      type: "search",
      class: "filter",
      "aria-label": label,
      placeholder: text.table.filter,
      title: text.table.filterHelp,
      value: filter,
      onInput: (event) => setQuery({ q: event.currentTarget.value }),
      onKeyDown: (event) => event.key === "Escape" && setQuery({ q: "" })
    }
  );
}
function Choices({ name, choices, current, choose }) {
  return a3("div", { class: "choices", role: "group", "aria-label": name, children: choices.map(({ value, label }) => a3("button", { type: "button", "aria-pressed": value === current, onClick: () => choose(value), children: label }, value)) });
}

// src/ui/selector.ts
function term({ not, field, label, values }, names) {
  const [value = ""] = values;
  if (values.length !== 1 || value.includes("*")) return void 0;
  if (label) return `labels.${label}${not ? "!=" : "="}${value}`;
  if (!field) return not ? void 0 : `name:${value}`;
  const name = names[field];
  const lower = value.toLowerCase();
  if (typeof name === "function") return not ? void 0 : name(lower);
  return name && `${name}${not ? "!=" : "="}${lower}`;
}
function textAt(row, path) {
  const steps = path.startsWith("labels.") ? [..."labels" in row || !("spec" in row) ? [] : ["spec"], "labels", path.slice(7)] : path.split(".");
  const found = steps.reduce((at, step) => at?.[step], row);
  return found === void 0 || found === null ? "" : String(found);
}
function matchesTerm(row, term2) {
  const [, path = "", sign, value = ""] = /^([^=!:]+)(!=|=|:)(.*)$/.exec(term2) ?? [];
  const text2 = textAt(row, path);
  return sign === ":" ? text2.includes(value) : text2 === value === (sign === "=");
}
var terms = (parts, names) => parts.map((part) => term(part, names)?.split(" AND "));
function selector(parts, names, all, shown2) {
  if (!parts.length) return "";
  const found = terms(parts, names);
  if (found.includes(void 0)) return void 0;
  const flat = found.flatMap((term2) => term2 ?? []);
  const passes = (row) => flat.every((term2) => matchesTerm(row, term2));
  return shown2.every(passes) && all.filter(passes).length === shown2.length ? flat.join(" AND ") : void 0;
}

// src/pages/vms/filter.ts
function matcher(values) {
  const wanted = values.map((value) => value.toLowerCase());
  const patterns = wanted.filter((value) => value.includes("*")).map((value) => new RegExp(`^${value.split("*").map(escaped).join(".*")}$`, "s"));
  return (value) => wanted.includes(value.toLowerCase()) || patterns.some((pattern) => pattern.test(value.toLowerCase()));
}
var escaped = (text2) => text2.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
function parse(filter) {
  return filter.split(/\s+/).filter(Boolean).map((typed) => {
    const not = typed.length > 1 && "!-".includes(typed[0] ?? "");
    const part = not ? typed.slice(1) : typed;
    const [, name = "", sign, rest = ""] = /^([^:=]+)([:=])(.+)$/.exec(part) ?? [];
    const values = sign === ":" ? rest.split(",") : [sign ? rest : part];
    return { not, field: sign === ":" ? name.toLowerCase() : void 0, label: sign === "=" ? name : void 0, values, matches: matcher(values) };
  });
}
function matchesTerm2({ field, label, values, matches: matches2 }, data) {
  if (label !== void 0) return label in (data.labels ?? {}) && matches2(data.labels?.[label] ?? "");
  if (field !== void 0 && field in data.fields) return [data.fields[field] ?? ""].flat().some(matches2);
  return data.words.includes((field === void 0 ? values[0] ?? "" : `${field}:${values.join(",")}`).toLowerCase());
}
var matchesFilter = (parts, data) => parts.every((part) => matchesTerm2(part, data) !== part.not);
function toggle(filter, field, value) {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...present || !value ? [] : [`${field}:${value}`]].join(" ");
}

// src/act/alert.tsx
var t4 = text.alerts;
var acknowledge = (alert) => void change("POST", urlPath`/v1/alerts/${alert.rule}/${alert.name}` + ":acknowledge", { project: alert.project }).then(
  () => showNotice(t4.acknowledged(alert.rule ?? "", alert.name ?? "")),
  (error) => showNotice(error.message)
);
function silence(alert = {}) {
  openDialog(
    a3(
      ActionDialog,
      {
        title: t4.silenceTitle(alert.name ?? ""),
        verb: t4.silence,
        fields: [
          { name: "name", label: text.columns.name, required: true, value: [alert.rule, alert.name].filter(Boolean).join("-").toLowerCase(), path: "silence" },
          { name: "reason", label: t4.reason, hint: t4.reasonHint, required: true },
          { name: "hours", label: t4.hours, kind: "number", value: "4", required: true, path: "until" },
          { name: "rule", label: t4.rule, hint: t4.ruleHint, value: alert.rule },
          { name: "of", label: t4.of, hint: t4.ofHint, value: alert.name },
          { name: "project", label: text.columns.project, value: alert.project }
        ],
        command: ({ name, rule, of, project, hours, reason }) => novacron("silence set", [name], { rule, of, project, hours, reason }),
        run: ({ name, rule, of, project, hours, reason }) => {
          const until = new Date(Date.now() + Number(hours) * 36e5).toISOString();
          return change("PUT", urlPath`/v1/silences/${name}`, { what: { rule, of, project, reason, until } });
        },
        children: a3("p", { children: t4.silenceEffect })
      }
    )
  );
}

// src/pages/alerts/state.ts
var needsAttention = (alert) => alert.state === "firing" && !alert.acknowledgedBy && !alert.silence;
function alertState(alert) {
  if (alert.state !== "firing") return alert.state ?? "";
  return alert.silence ? "silenced" : alert.acknowledgedBy ? "known" : "firing";
}

// src/ui/tabs.tsx
var Tabs = ({ label, base, tabs, current }) => a3("nav", { class: "tabs", "aria-label": label, children: tabs.map(([id, name], index) => a3("a", { href: index ? `${base}/${id}` : base, "aria-current": id === current ? "page" : void 0, children: name }, id)) });

// src/pages/cost/use-costs.ts
var REFRESH = { kinds: ["vm", "project", "provider", "region", "host price", "power price"], minIntervalMs: 3e3, pollMs: 6e4 };
function useCosts(query, showsError = false) {
  const fetched = useFetch(query && `/v1/costs?${new URLSearchParams(query)}`, { ...REFRESH, showsError });
  if (fetched.value) setPriceCurrency(fetched.value.currency);
  return fetched;
}
var monthName = (month) => (/* @__PURE__ */ new Date(`${month}-01`)).toLocaleDateString(void 0, { month: "long", timeZone: "UTC" });

// src/pages/events/list.tsx
var SHOWN = 4;
function Events({ name, kinds: kinds2 = [], project, by, limit = 100, plain: plain2 }) {
  const query = new URLSearchParams({ limit: String(limit) });
  for (const kind of kinds2) query.append("kinds", kind);
  if (name) query.set("name", name);
  if (by) query.set("by", by);
  const { value } = useFetch(`/v1/events?${query}`, { kinds: kinds2.length ? kinds2 : ["vm", "operation", "host"] });
  const matchesQuery = (change2) => (!project || !change2.project || change2.project === project) && (!plain2 || kinds2.includes(change2.kind ?? ""));
  const all = (value?.events ?? []).map((event) => ({ event, changes: uniqueChanges(event).filter(matchesQuery) })).filter(({ changes: changes2 }) => changes2.length);
  const rows = all.filter((row, index) => !repeats(row, all[index - 1]));
  if (value && !rows.length) return a3("p", { class: "hint", children: text.events.none });
  return a3("ol", { class: "events", children: rows.reverse().map(({ event, changes: changes2 }) => a3("li", { children: [
    a3(Time, { at: event.at }),
    a3("span", { children: [
      changes2.slice(0, SHOWN).map((change2, index) => a3("span", { children: [
        index > 0 && ", ",
        change2.kind?.replace("_", " "),
        " ",
        a3(Subject, { change: change2 }),
        " ",
        change2.verb
      ] }, index)),
      changes2.length > SHOWN && text.events.more(changes2.length - SHOWN)
    ] }),
    a3("small", { children: changes2[0]?.by })
  ] }, event.revision)) });
}
function repeats(row, before) {
  const signature = ({ event, changes: changes2 }) => [event.at?.slice(0, 19), ...changes2.map(({ kind, object, verb, by }) => `${kind} ${object} ${verb} ${by}`)].join();
  return before !== void 0 && signature(row) === signature(before);
}
function uniqueChanges({ changes: changes2 = [] }) {
  const seen = /* @__PURE__ */ new Set();
  return changes2.filter(({ kind, object, verb }) => {
    const key2 = `${kind} ${object} ${verb}`;
    return !seen.has(key2) && seen.add(key2);
  });
}
var PAGES = {
  vm: (change2) => urlPath`/vms/${change2.project}/${change2.name}`,
  host: (change2) => urlPath`/hosts/${change2.name}`,
  operation: (change2) => urlPath`/operations/${change2.object}`,
  project: (change2) => urlPath`/projects/${change2.name}`,
  provider: (change2) => urlPath`/providers/${change2.name}`,
  "deleted vm": (change2) => urlPath`/vms/deleted?q=vm:${change2.name}`,
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "host price": () => "/cost/prices",
  territory: () => "/settings/places",
  location: () => "/settings/places"
};
function Subject({ change: change2 }) {
  const name = change2.name || change2.object;
  const address = change2.deleted || !change2.name ? void 0 : PAGES[change2.kind ?? ""]?.(change2);
  return address ? a3("a", { href: address, children: name }) : a3("span", { children: name });
}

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

// src/ui/host-name.tsx
var HostName = ({ name }) => session.get()?.project ? a3($, { children: name }) : a3("a", { href: urlPath`/hosts/${name}`, children: name });

// src/pages/operations/line.tsx
var operationState = ({ status }) => status === "running" ? "underway" : status ?? "";
var operationName = ({ kind, vm, host, volume, store: store2 }) => [text.kinds[kind] ?? kind, vm || host || volume || store2].filter(Boolean).join(" ");
function Subject2({ operation }) {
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
  a3("a", { href: urlPath`/operations/${operation.id}`, children: text.kinds[operation.kind ?? ""] ?? operation.kind }),
  a3(Subject2, { operation }),
  a3("small", { children: [
    text.states[operationState(operation)],
    " ",
    a3(Progress, { operation }),
    " ",
    a3(Time, { at: operation.endedAt || operation.createdAt })
  ] })
] });
var OperationState = ({ operation }) => a3(State, { state: operationState(operation) });

// src/act/operation.tsx
var t5 = text.operations;
var send2 = (action, operation) => change("POST", urlPath`/v1/operations/${operation.id}` + `:${action}`);
async function retry(...operations2) {
  try {
    for (const operation of operations2) await send2("retry", operation);
    showNotice(t5.retried);
  } catch (error) {
    showNotice(error.message);
  }
}
var resume2 = (operation) => void send2("resume", operation).then(() => showNotice(t5.retried), (error) => showNotice(error.message));
function cancel(operation) {
  openDialog(
    a3(ActionDialog, { title: t5.cancelTitle(operationName(operation)), verb: t5.cancelVerb, dismiss: t5.letRun, command: () => novacron("operation cancel", [operation.id]), run: () => send2("cancel", operation), children: a3("p", { children: t5.cancelEffect }) })
  );
}
function abandon(operation) {
  openDialog(
    a3(ActionDialog, { title: t5.abandonTitle(operationName(operation)), verb: t5.abandon, danger: true, command: () => novacron("operation abandon", [operation.id]), run: () => send2("abandon", operation), children: a3("p", { children: t5.abandonEffect }) })
  );
}

// src/pages/operations/actions.tsx
var t6 = text.operations;
function OperationActions({ operation, small }) {
  const stuck = operation.status === "stuck";
  if (!hasRole("operator") || operation.done && !stuck) return null;
  const style = small ? "small" : "";
  return a3("span", { class: "actions", children: [
    stuck && a3($, { children: [
      a3("button", { type: "button", class: style, onClick: () => void retry(operation), children: t6.retry }),
      !small && a3("button", { type: "button", class: style, onClick: () => resume2(operation), children: t6.resume }),
      a3("button", { type: "button", class: `danger-text ${style}`, onClick: () => abandon(operation), children: t6.abandon })
    ] }),
    !stuck && operation.status !== "unwinding" && a3("button", { type: "button", class: style, onClick: () => cancel(operation), children: t6.cancel })
  ] });
}

// src/pages/operations/page.tsx
var t7 = text.operations;
var STATES = ["underway", "queued", "stuck", "unwinding", "done", "rolled_back"];
var took = ({ createdAt = "", endedAt }) => endedAt ? Date.parse(endedAt) - Date.parse(createdAt) : 0;
var COLUMNS = [
  { id: "kind", name: t7.kind, sortKey: ({ kind = "" }) => kind, cell: (row) => a3("a", { href: urlPath`/operations/${row.id}`, children: text.kinds[row.kind ?? ""] ?? row.kind }) },
  { id: "of", name: t7.of, share: 1.6, sortKey: ({ vm, host, store: store2 }) => vm || host || store2 || "", cell: (row) => a3(Subject2, { operation: row }) },
  { id: "state", name: text.columns.state, share: 1.2, sortKey: operationState, cell: (row) => a3(OperationState, { operation: row }) },
  {
    id: "message",
    name: t7.message,
    share: 2.4,
    wide: true,
    cell: (row) => a3("span", { class: "reason", title: row.message, children: row.message || a3(Progress, { operation: row }) })
  },
  { id: "created", name: t7.asked, share: 0.9, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a3(Time, { at: createdAt }) },
  { id: "took", name: t7.took, share: 0.7, number: true, wide: true, sortKey: took, cell: (row) => row.endedAt ? formatDuration(took(row)) : "" },
  { id: "actions", name: t7.actions, share: 1.4, wide: true, cell: (row) => a3(OperationActions, { operation: row, small: true }) }
];
var NAMES = { state: (state) => `status=${state === "underway" ? "running" : state}`, vm: "vm", host: "host", kind: "kind", project: "project" };
function Operations() {
  const live = useRows(operations);
  const filter = useQuery("q");
  const older2 = useFetch("/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc").value?.operations;
  const all = A2(() => {
    const known = new Set(live.map(({ id }) => id));
    return [...live, ...(older2 ?? []).filter(({ id }) => !known.has(id))];
  }, [live, older2]);
  const parts = parse(filter);
  const state = parts.find(({ field }) => field === "state")?.values[0] ?? "";
  const matching = all.filter(
    (row) => matchesFilter(parts.filter(({ field }) => field !== "state"), {
      words: [row.kind, text.kinds[row.kind ?? ""], text.states[operationState(row)], row.vm, row.host, row.store, row.project, row.message, row.id].join(" ").toLowerCase(),
      fields: { vm: row.vm, host: row.host, kind: row.kind, project: row.project }
    })
  );
  const states2 = parts.filter(({ field }) => field === "state");
  const rows = matching.filter((row) => matchesFilter(states2, { words: "", fields: { state: operationState(row) } }));
  const selected = selector(parts, NAMES, all, rows);
  const choices = STATES.map((value) => ({ value, part: matching.filter((row) => operationState(row) === value).length })).filter(({ part, value }) => part || value === state).map(({ value, part }) => ({
    value,
    label: a3($, { children: [
      text.states[value],
      " ",
      a3("b", { children: count(part) })
    ] })
  }));
  return a3($, { children: [
    a3(Heading, { title: text.pages.operations ?? "" }),
    a3("div", { class: "toolbar", children: [
      a3(Filter, { label: t7.filter }),
      a3(Choices, { name: text.columns.state, current: state, choices, choose: (value) => setQuery({ q: toggle(filter, "state", value) }) }),
      selected !== void 0 && a3(Command, { line: novacron("operation list", [], { selector: selected }) })
    ] }),
    a3(Table, { name: text.pages.operations ?? "", columns: COLUMNS, rows, id: ({ id = "" }) => id, order: "-created", empty: a3("p", { children: operations.complete ? t7.none : text.vms.loading }), rowLabel: operationName }),
    !session.get()?.project && a3(Queues, {})
  ] });
}
function Queues() {
  const queues = useFetch("/v1/queues", { pollMs: 5e3 }).value?.queues ?? [];
  return a3("section", { children: [
    a3("h2", { children: t7.queues }),
    a3("table", { class: "plain", children: [
      a3("thead", { children: a3("tr", { children: [
        a3("th", { children: t7.class }),
        a3("th", { class: "number", children: t7.running }),
        a3("th", { class: "number", children: t7.waiting }),
        a3("th", { class: "number", children: t7.workers })
      ] }) }),
      a3("tbody", { children: queues.map((queue) => a3("tr", { children: [
        a3("td", { children: queue.class }),
        a3("td", { class: "number", children: count(queue.running) }),
        a3("td", { class: "number", children: count(queue.waiting) }),
        a3("td", { class: "number", children: count(queue.workers) })
      ] }, queue.class)) })
    ] })
  ] });
}

// src/pages/hosts/load.ts
function load(host) {
  const share2 = (used = "0", all = "0") => Number(all) ? Number(used) / Number(all) : 0;
  return Math.max(share2(host.usedCpuMillicores, host.cpuMillicores), share2(host.usedMemoryMib, host.memoryMib));
}
var isZone = (host) => !Number(host.cpuMillicores ?? 0) && host.status !== "lost";
var isUnfenced = ({ status, ended }) => status === "lost" && ended !== "agent" && ended !== "person";
function hostState(host) {
  if (host.status !== "ready") return host.status ?? "";
  if (Number(host.awayMs ?? 0)) return "away";
  return host.schedule === "open" || !host.schedule ? "ready" : host.schedule;
}

// src/ui/candidates.tsx
var t8 = text.candidates;
var zonesOf = (hosts2) => new Set(hosts2.filter(isZone).map(({ name }) => name));
function useCandidates(all, rents) {
  const zones = zonesOf(useRows(hosts));
  return all.filter(({ host, here }) => rents || here || !zones.has(host));
}
function explainReason(reason, host) {
  const [cpus, all] = [Number(host?.cpuMillicores ?? 0), Number(host?.memoryMib ?? 0)];
  if (reason === "without enough cpu" && cpus) return t8.cpus(decimal((cpus - Number(host?.usedCpuMillicores ?? 0)) / 1e3), decimal(cpus / 1e3));
  if (reason === "without enough memory" && all) return t8.memory(mib(all - Number(host?.usedMemoryMib ?? 0)), mib(all));
  return reason;
}
var DETAILS = [
  [t8.country, ({ country }) => country],
  [t8.latency, ({ latencyMs }) => roundTrips(latencyMs)],
  [text.columns.month, ({ costMicrosPerHour }) => costMicrosPerHour && monthly(costMicrosPerHour)]
];
function Candidates({ hosts: hosts2, chosen }) {
  const zones = zonesOf(useRows(hosts));
  if (!hosts2.length) return null;
  const details = DETAILS.filter(([, value]) => hosts2.some(value));
  return a3("table", { class: "plain verdicts", children: [
    a3("thead", { children: a3("tr", { children: [
      a3("th", { children: text.columns.host }),
      a3("th", { children: t8.free }),
      details.map(([name]) => a3("th", { class: "wide", children: name }, name)),
      a3("th", { children: t8.verdict })
    ] }) }),
    a3("tbody", { children: hosts2.map((row) => a3("tr", { class: row.here || row.host === chosen ? "chosen" : "", children: [
      a3("td", { children: a3("a", { href: urlPath`/hosts/${row.host}`, children: row.host }) }),
      a3("td", { children: !zones.has(row.host) && a3("span", { class: "full-of", children: [
        a3(Bar, { share: 1 - (row.freePpm ?? 0) / 1e6 }),
        a3("span", { children: percent(1e6 - (row.freePpm ?? 0), 1e6) })
      ] }) }),
      details.map(([name, value]) => a3("td", { class: "wide", children: value(row) }, name)),
      a3("td", { children: [
        a3(StateIcon, { state: row.here || row.host === chosen ? "done" : row.fits ? "ready" : "revoked" }),
        " ",
        row.here ? t8.here : row.host === chosen ? t8.chosen : row.fits ? t8.fits : formatMessage(row.reasons?.map((reason) => explainReason(reason, hostNamed(row.host))).join("; ")),
        row.rental && a3("small", { children: [
          " ",
          t8.rent(row.rental.machine ?? "", perHour(row.rental.priceMicrosPerHour))
        ] })
      ] })
    ] }, row.host)) })
  ] });
}

// src/pages/overview/problems.ts
var UNREACHABLE_MS = 1e4;
var PENDING_MS = 1e4;
var t9 = text.problems;
var list2 = (address) => [t9.show, address];
function unreachableNodes(cluster2) {
  if (!cluster2?.fromLeader) return unreachableSince(cluster2?.nodes).map(({ node }) => node);
  const follows = ({ role }) => role === "voter" || role === "learner";
  return (cluster2.nodes ?? []).filter((node) => follows(node) && !(Number(node.silentMs ?? Infinity) <= UNREACHABLE_MS));
}
function problems(state) {
  const stuck = state.operations.filter(({ status }) => status === "stuck");
  const guests = vmProblems(state.vms, stuck);
  const covered = new Set(guests.flatMap((problem) => problem.stuck ?? []));
  const others = operationProblems(stuck.filter((operation) => !covered.has(operation)));
  const found = [...nodeProblems(state), ...hostProblems(state), ...guests, ...others, ...providerProblems(state.providers), ...backupProblems(state.backups)];
  const broken = new Set(state.vms.filter(({ phase = "" }) => BROKEN.includes(phase)).map((vm) => nameOf(vm.project, vm.name)));
  const rest = state.alerts.filter((alert) => needsAttention(alert) && !isCovered(alert, state, broken));
  return [...found, ...alertProblems(rest)].sort((a4, b) => rank(a4) - rank(b));
}
var nameOf = (project = "", vm = "") => `${project}/${vm}`;
var rank = ({ level }) => level === "critical" ? 0 : 1;
function nodeProblems({ cluster: cluster2, hosts: hosts2, vms: vms3 }) {
  const unreachable2 = unreachableNodes(cluster2);
  const noTolerance = cluster2?.fromLeader && !cluster2.losable && (cluster2.nodes?.length ?? 0) >= 3;
  const found = unreachable2.map((node) => {
    const own = hosts2.filter((host) => host.node === node.name && host.status === "lost");
    const only = own.length === 1 ? own[0] : void 0;
    return {
      id: `node ${node.name}`,
      level: "critical",
      title: t9.node(node.name ?? ""),
      advice: t9.nodeAdvice(own.length, countVmsOn(vms3, own), Boolean(noTolerance)),
      link: own.length ? list2(`/hosts?q=${encodeURIComponent(`node:${node.name}`)}`) : list2("/settings/nodes"),
      confirm: only && isUnfenced(only) ? only : void 0
    };
  });
  if (cluster2 && !cluster2.leader) found.push({ id: "leader", level: "critical", title: t9.leaderless, advice: t9.leaderlessAdvice, link: list2("/settings/nodes") });
  else if (noTolerance && !unreachable2.length) found.push({ id: "quorum", level: "critical", title: t9.quorum, advice: t9.quorumAdvice, link: list2("/settings/nodes") });
  return found;
}
var countVmsOn = (vms3, hosts2) => {
  const names = new Set(hosts2.map(({ name }) => name));
  return vms3.filter(({ host }) => names.has(host)).length;
};
function hostProblems({ cluster: cluster2, hosts: hosts2, vms: vms3 }) {
  const unreachable2 = new Set(unreachableNodes(cluster2).map(({ name }) => name));
  const lost = hosts2.filter(({ status, node, driver }) => status === "lost" && !unreachable2.has(node) && driver);
  return lost.map((host) => ({
    id: `host ${host.id}`,
    level: "critical",
    title: t9.host(host.name ?? ""),
    advice: isUnfenced(host) ? t9.hostAdvice(countVmsOn(vms3, [host])) : t9.hostEnded(countVmsOn(vms3, [host])),
    link: [t9.open, urlPath`/hosts/${host.name}`],
    confirm: isUnfenced(host) ? host : void 0
  }));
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
    title: t9[phase](same.length, same[0]?.name ?? ""),
    advice: reason || t9.noReason,
    link: same.length === 1 ? [t9.why, urlPath`/vms/${same[0]?.project}/${same[0]?.name}/placement`] : list2(`/vms?q=state:${phase}`),
    stuck: same.flatMap(({ project, name }) => operations2.get(nameOf(project, name)) ?? [])
  }));
}
function operationProblems(stuck) {
  return stuck.map((operation) => ({
    id: `operation ${operation.id}`,
    level: "critical",
    title: t9.stuck(text.kinds[operation.kind ?? ""] ?? "", operation.vm || operation.host || operation.store || ""),
    advice: operation.message || t9.noReason,
    link: [t9.open, urlPath`/operations/${operation.id}`],
    stuck: [operation]
  }));
}
function providerProblems(providers) {
  return providers.filter(({ status }) => status === "refused" || status === "on_hold").map((provider) => ({
    id: `provider ${provider.id}`,
    level: "warning",
    title: t9.provider(provider.name ?? "", text.states[provider.status ?? ""] ?? ""),
    advice: provider.message ?? "",
    link: [t9.open, urlPath`/providers/${provider.name}`]
  }));
}
function backupProblems({ statuses = [], counts } = {}) {
  const count2 = Number(counts?.missing ?? 0);
  const names = statuses.slice(0, count2).map(({ vm = "" }) => vm);
  return count2 ? [{ id: "backups", level: "warning", title: t9.unsafe(count2, names[0] ?? ""), advice: t9.unsafeAdvice(names, count2), link: list2("/backups") }] : [];
}
var CLUSTER_RULES = ["quorum-at-risk", "node-silent", "operation-stuck"];
var BROKEN = ["pending", "failed", "unknown"];
function isCovered({ of, name, project, rule = "" }, { hosts: hosts2, cluster: cluster2, providers, backups }, broken) {
  switch (of) {
    case "host":
      return hosts2.some((host) => host.name === name && host.status === "lost");
    case "vm":
      return broken.has(nameOf(project, name)) || rule === "backup-overdue" && Number(backups?.counts?.missing) > 0;
    case "node":
      return unreachableNodes(cluster2).some((node) => node.name === name);
    case "provider":
      return providers.some((provider) => provider.name === name && provider.status !== "ready");
    default:
      return CLUSTER_RULES.includes(rule);
  }
}
function alertProblems(alerts2) {
  return [...groupBy(alerts2, ({ rule = "" }) => rule)].map(([rule, same]) => ({
    id: `alert ${rule}`,
    level: same.some(({ severity }) => severity === "critical") ? "critical" : "warning",
    title: t9.alert(same[0]?.summary || rule, same.map(({ name }) => name ?? "")),
    advice: t9.alertAdvice(rule),
    link: [t9.open, `/alerts?q=${encodeURIComponent(rule)}`],
    alert: same.length === 1 ? same[0] : void 0
  }));
}

// src/pages/vms/columns.tsx
var t10 = text.columns;
function HostCell({ vm }) {
  if (vm.host) return a3(HostName, { name: vm.host });
  return a3("span", { class: "reason", title: vm.message, children: vm.message });
}
var USAGE_VMS_MAX = 2e3;
var usageByVm = (uses = []) => new Map(uses.map(({ project, name, sample = {} }) => [`${project}/${name}`, sample]));
var cpuShare = (vm, uses) => Math.min(1, (uses.get(`${vm.project}/${vm.name}`)?.cpus ?? 0) / (vm.spec?.vcpus || 1));
var CpuUse = ({ vm, uses }) => vm.phase === "running" ? a3("span", { class: "full-of", children: [
  a3(Bar, { neutral: true, share: cpuShare(vm, uses) }),
  a3("span", { children: percent(cpuShare(vm, uses), 1) })
] }) : null;
var withUsage = (uses) => [
  ...COLUMNS2.slice(0, 4),
  {
    id: "use",
    name: t10.use,
    share: 1.1,
    wide: true,
    sortKey: (vm) => cpuShare(vm, uses),
    cell: (vm) => a3(CpuUse, { vm, uses })
  },
  ...COLUMNS2.slice(4)
];
var COLUMNS2 = [
  { id: "name", name: t10.name, share: 2.1, sortKey: ({ name = "" }) => name, cell: (vm) => a3("a", { href: urlPath`/vms/${vm.project}/${vm.name}`, children: vm.name }) },
  { id: "state", name: t10.state, share: 1.3, sortKey: ({ phase = "" }) => phase, cell: (vm) => a3(State, { state: vm.phase }) },
  { id: "host", name: t10.host, share: 1.7, sortKey: ({ host = "" }) => host, cell: (vm) => a3(HostCell, { vm }) },
  { id: "project", name: t10.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "cpus", name: t10.cpus, share: 0.7, number: true, wide: true, sortKey: ({ spec }) => spec?.vcpus ?? 0, cell: ({ spec }) => spec?.vcpus },
  { id: "memory", name: t10.memory, share: 0.9, number: true, wide: true, sortKey: ({ spec }) => spec?.memoryMib ?? 0, cell: ({ spec }) => mib(spec?.memoryMib) },
  { id: "cost", name: t10.month, share: 1.1, number: true, wide: true, sortKey: (vm) => Number(vm.costMicrosPerHour ?? -1), cell: (vm) => vm.costMicrosPerHour && monthly(vm.costMicrosPerHour) },
  { id: "image", name: t10.image, share: 1.7, wide: true, sortKey: ({ spec }) => spec?.image ?? "", cell: ({ spec }) => spec?.image },
  { id: "address", name: t10.address, share: 1.4, wide: true, sortKey: ({ addresses }) => addresses?.[0] ?? "", cell: ({ addresses }) => a3("span", { title: addresses?.join(", "), children: addresses?.[0] }) }
];
var family = (image = "") => image.replace(/(-\d+)+$/, "");
var cache = /* @__PURE__ */ new WeakMap();
function searchData(vm) {
  const before = cache.get(vm);
  if (before) return before;
  const labels = vm.spec?.labels;
  const pairs = Object.entries(labels ?? {}).map(([key2, value]) => `${key2}=${value}`);
  const words2 = [vm.name, vm.phase, vm.host || vm.message, vm.project, vm.spec?.image, ...vm.addresses ?? [], vm.id, ...pairs].join(" ").toLowerCase();
  const result = { words: words2, labels, fields: { name: vm.name, state: vm.phase, host: vm.host, project: vm.project, image: [vm.spec?.image ?? "", family(vm.spec?.image)] } };
  cache.set(vm, result);
  return result;
}

export {
  $,
  J,
  s2 as s,
  y2 as y,
  _2 as _,
  A2 as A,
  j2 as j,
  Cell,
  useSources,
  useCell,
  ApiError,
  get,
  change,
  post,
  send,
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
  freshness,
  cluster,
  asOf,
  unreachableSince,
  useRows,
  alertId,
  vms,
  hosts,
  operations,
  alerts,
  VMS_MAX,
  hostNamed,
  start,
  useHostsWithAllocation,
  route,
  urlPath,
  navigate,
  setQuery,
  useQuery,
  followLinks,
  n2 as n,
  vms2,
  listed,
  text,
  words,
  toLines,
  fromLines,
  MILLISECONDS,
  fromMilliseconds,
  notice,
  showNotice,
  a3 as a,
  now,
  showExactTimes,
  ago,
  clockTime,
  exactTime,
  Time,
  formatDuration,
  durationInput,
  toMs,
  validationError,
  allValid,
  novacron,
  inProject,
  allProjects,
  Command,
  openDialog,
  closeDialog,
  Dialogs,
  Dialog,
  filled,
  useDraft,
  formatMessage,
  Field,
  Groups,
  errorMessage,
  fieldError,
  placeholderText,
  useFetch,
  age,
  useBlocker,
  Outdated,
  ActionGroup,
  ActionDialog,
  Facts,
  Labels,
  problemCount,
  Heading,
  Meter,
  Bar,
  appearance,
  StateIcon,
  State,
  Table,
  Filter,
  Choices,
  HostName,
  USAGE_VMS_MAX,
  usageByVm,
  CpuUse,
  withUsage,
  COLUMNS2 as COLUMNS,
  searchData,
  load,
  isZone,
  isUnfenced,
  hostState,
  terms,
  selector,
  parse,
  matchesFilter,
  toggle,
  acknowledge,
  silence,
  alertState,
  groupBy,
  Tabs,
  operationState,
  operationName,
  Subject2 as Subject,
  Progress,
  OperationLine,
  OperationState,
  retry,
  OperationActions,
  COLUMNS as COLUMNS2,
  Operations,
  REFRESH,
  useCosts,
  monthName,
  useCandidates,
  Candidates,
  Events,
  unreachableNodes,
  problems
};
