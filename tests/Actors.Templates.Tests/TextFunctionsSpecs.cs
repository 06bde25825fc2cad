namespace Actors.Templates.Tests;

/// <summary>The helpers of consul-template and sprig, as a task's templates call them.</summary>
public sealed class TextFunctionsSpecs
{
    [Theory]
    [InlineData("{{ 1 | add 2 }} {{ 5 | subtract 2 }} {{ 3 | multiply 2 }} {{ 7 | divide 2 }} {{ 7 | modulo 2 }}", "3 3 6 3 1")]
    [InlineData("{{ \"hello\" | base64Encode }} {{ \"aGVsbG8=\" | base64Decode }} {{ \"aGVsbG8\" | base64URLDecode }}", "aGVsbG8= hello hello")]
    [InlineData("{{ \"a,b,c\" | split \",\" | join \"+\" }}", "a+b+c")]
    [InlineData("{{ range loop 3 }}{{ . }}{{ end }} {{ range loop 2 4 }}{{ . }}{{ end }}", "012 23")]
    [InlineData("{{ with parseJSON `{\"a\": {\"b\": [1, 2]}}` }}{{ index .a.b 1 }}{{ end }}", "2")]
    [InlineData("{{ with parseYAML \"a:\\n  - x\\n  - 5\" }}{{ range .a }}<{{ . }}>{{ end }}{{ end }}", "<x><5>")]
    [InlineData("{{ parseJSON `{\"b\":1,\"a\":[true,null]}` | toJSON }}", "{\"b\":1,\"a\":[true,null]}")]
    [InlineData("{{ parseJSON `{\"a\":{\"b\":\"c\"}}` | toYAML }}", "a:\n  b: c")]
    [InlineData("{{ \"foo.bar\" | replaceAll \".\" \"_\" | toUpper }}", "FOO_BAR")]
    [InlineData("{{ if \"v1.2\" | regexMatch `^v[0-9]` }}yes{{ end }} {{ \"a1b2\" | regexReplaceAll `[0-9]` \"#\" }}", "yes a#b#")]
    [InlineData("{{ \"x\\ny\" | indent 2 }}", "  x\n  y")]
    [InlineData("{{ \"  x \" | trimSpace }} {{ \"prefix-x\" | trimPrefix \"prefix-\" }} {{ \"x.txt\" | trimSuffix \".txt\" }}", "x x x")]
    [InlineData("{{ \"\" | sprig_default \"other\" }} {{ \"x\" | sprig_default \"other\" }} {{ sprig_ternary \"a\" \"b\" true }}", "other x a")]
    [InlineData("{{ $d := sprig_dict \"k\" \"v\" }}{{ $d.k }} {{ sprig_quote \"a\" }}", "v \"a\"")]
    [InlineData("{{ \"hello\" | sha256Hex }}", "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824")]
    [InlineData("{{ if in (split \",\" \"a,b\") \"b\" }}in{{ end }}", "in")]
    [InlineData("{{ $x := 1 }}{{ range loop 3 }}{{ $x = add $x . }}{{ end }}{{ $x }}", "4")]
    [InlineData("{{ if or true (parseInt \"no number\") }}not looked at{{ end }}", "not looked at")]
    [InlineData("{{/* it's a comment with a quote */}}x", "x")]
    [InlineData("{{ `a+&<>'ö😀\\u00e4\"` | toJSON }} {{ parseJSON `{\"a\":\"ö&\"}` | toJSON }}", "\"a+&<>'ö😀\\\\u00e4\\\"\" {\"a\":\"ö&\"}")]
    public void A_helper_gives_what_consul_template_would(string template, string expected) => Assert.Equal(expected, Render(template));

    [Theory]
    [InlineData("{{ \"a b\" | sprig_nospace }} {{ sprig_trunc 3 \"hello\" }} {{ sprig_trunc -2 \"hello\" }} {{ sprig_substr 1 3 \"hello\" }} {{ sprig_repeat 3 \"ab\" }}", "ab hel lo el ababab")]
    [InlineData("{{ sprig_snakecase \"HTTPServerName\" }} {{ sprig_camelcase \"http_server\" }} {{ sprig_kebabcase \"FirstName\" }} {{ sprig_title \"hello you\" }}", "http_server_name HttpServer first-name Hello You")]
    [InlineData("{{ sprig_squote \"a\" 1 }} {{ sprig_plural \"one\" \"many\" 2 }} {{ sprig_trimAll \"$\" \"$5$\" }} {{ sprig_cat \"a\" 1 }}", "'a' '1' many 5 a 1")]
    [InlineData("{{ sprig_nindent 2 \"x\\n\\ny\" }}", "\n  x\n  \n  y")]
    [InlineData("{{ sprig_regexReplaceAll \"a(x*)b\" \"-ab-axxb-\" \"${1}W\" }} {{ sprig_regexFind \"[a-z]+[0-9]\" \"ab1c2\" }} {{ sprig_regexSplit \"z+\" \"pizza\" -1 }} {{ sprig_regexFindAll \"[2,4,6,8]\" \"123456789\" 2 }}", "-W-xxW- ab1 [pi a] [2 4]")]
    [InlineData("{{ sprig_add 1 2 \"3\" }} {{ sprig_sub 5 2 }} {{ sprig_div 7 2 }} {{ sprig_mul 2 3 4 }} {{ sprig_max 1 5 3 }} {{ sprig_round 123.5555 3 }} {{ sprig_floor 1.9 }}", "6 3 3 24 5 123.556 1")]
    [InlineData("{{ range sprig_until 3 }}{{ . }}{{ end }} {{ range sprig_untilStep 3 8 2 }}{{ . }}{{ end }} {{ sprig_seq 3 }} {{ sprig_seq 2 -1 }} {{ sprig_seq 0 2 4 }}", "012 357 1 2 3 2 1 0 -1 0 2 4")]
    [InlineData("{{ $l := sprig_list 3 1 2 1 }}{{ sprig_first $l }} {{ sprig_last $l }} {{ sprig_rest $l }} {{ sprig_uniq $l }} {{ sprig_without $l 1 }} {{ sprig_has 2 $l }} {{ sprig_slice $l 1 3 }} {{ sprig_reverse $l }}", "3 1 [1 2 1] [3 1 2] [3 2] true [1 2] [1 2 1 3]")]
    [InlineData("{{ sprig_splitList \",\" \"c,a,b\" | sprig_sortAlpha | sprig_join \"-\" }} {{ $s := sprig_split \"$\" \"foo$bar\" }}{{ $s._1 }}", "a-b-c bar")]
    [InlineData("{{ $d := sprig_dict \"a\" 1 }}{{ $_ := sprig_set $d \"b\" 2 }}{{ $d.b }} {{ sprig_keys $d }} {{ sprig_hasKey $d \"c\" }} {{ sprig_get $d \"a\" }} {{ sprig_pick $d \"a\" }} {{ sprig_omit $d \"a\" }}", "2 [a b] false 1 map[a:1] map[b:2]")]
    [InlineData("{{ $m := sprig_merge (sprig_dict \"a\" 1) (sprig_dict \"a\" 2 \"b\" 3) }}{{ $m }} {{ sprig_mustToJson $m }}", "map[a:1 b:3] {\"a\":1,\"b\":3}")]
    [InlineData("{{ sprig_base \"/a/b.txt\" }} {{ sprig_dir \"/a/b.txt\" }} {{ sprig_ext \"/a/b.txt\" }} {{ sprig_int \"12\" }} {{ sprig_atoi \"x\" }} {{ sprig_any 0 1 }} {{ sprig_all 0 1 }}", "b.txt /a .txt 12 0 true false")]
    public void A_function_of_sprig_gives_what_it_gives_in_Go(string template, string expected) => Assert.Equal(expected, Render(template));

    [Theory]
    [InlineData("{{ sprig_fail \"no database\" }}", "template line 1: sprig_fail says: no database")]
    [InlineData("{{ sprig_repeat 1000000000 \"ab\" }}", "template line 1: sprig_repeat makes no text of more than 1048576 characters")]
    [InlineData("{{ divide 0 1 }}", "template line 1: divide can't divide by 0")]
    [InlineData("{{ parseJSON \"{\" }}", "template line 1: parseJSON takes JSON: ")]
    [InlineData("{{ \"x\" | parseInt }}", "template line 1: parseInt takes a whole number, found x")]
    [InlineData("{{ regexMatch \"(\" \"x\" }}", "template line 1: regexMatch takes a regular expression: ")]
    [InlineData("{{ loop 0 1000000 }}", "template line 1: loop goes over 100,000 rounds")]
    [InlineData("\n{{ $x = 1 }}", "template line 2: variable $x is not set")]
    public void What_a_helper_can_not_take_is_named_with_its_line(string template, string message) =>
        Assert.StartsWith(message, Assert.Throws<TemplateException>(() => Render(template)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("{{ timestamp `Mon 2 Jan 2006-01-02T15:04:05Z07:00` }}", "Thu 29 Feb 2024-02-29T12:30:05Z")]
    [InlineData("{{ timestamp }}", "2024-02-29T12:30:05Z")]
    [InlineData("{{ timestamp \"unix\" }}", "1709209805")]
    public void The_time_is_the_clock_s(string template, string expected) => Assert.Equal(expected, Render(template));

    [Fact]
    public void Delimiters_can_be_others() =>
        Assert.Equal("{{ x }} 3", GoTemplate.Parse("{{ x }} [[ 1 | add 2 ]]", "[[", "]]").Render(null, Helpers));

    [Fact]
    public void A_key_that_is_missing_prints_as_asked_or_is_an_error()
    {
        var template = GoTemplate.Parse("{{ with parseJSON `{\"a\":1}` }}{{ .b }}{{ end }}");

        Assert.Equal("<no value>", template.Render(null, Helpers, "<no value>"));
        Assert.Contains("a key is missing", Assert.Throws<TemplateException>(() => template.Render(null, Helpers, null)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{{ .b | toJSON }}")]
    [InlineData("{{ printf \"%s\" .b }}")]
    [InlineData("{{ .b | sprig_quote }}")]
    public void A_missing_key_is_no_less_an_error_when_a_function_writes_it(string print)
    {
        var template = GoTemplate.Parse($"{{{{ with parseJSON `{{\"a\":1}}` }}}}{print}{{{{ end }}}}");
        Assert.Contains("a key is missing", Assert.Throws<TemplateException>(() => template.Render(null, Helpers, null)).Message, StringComparison.Ordinal);
        Assert.Equal("1", GoTemplate.Parse("{{ with parseJSON `{\"a\":1}` }}{{ .b | sprig_default .a | toJSON }}{{ end }}").Render(null, Helpers, null));
    }

    private static readonly TextFunctions Helpers = new(new StoppedClock());

    private static string Render(string template) => GoTemplate.Parse(template).Render(null, Helpers);

    private sealed class StoppedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => new(2024, 2, 29, 12, 30, 5, TimeSpan.Zero);
    }
}
