namespace Harper.Tests.Support;

/// <summary>The spec produces the cause of these alarms, and checks that they appear. <c>AlarmPageSpecs</c> requires one for every alarm.</summary>
/// <param name="quotations">The bold words of docs/reference/alarms.md.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class RaisesAlarmAttribute(params string[] quotations) : Attribute
{
    public string[] Quotations => quotations;
}
